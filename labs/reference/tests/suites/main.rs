//! The suites against the references, in this process.

mod common;
mod explore;
mod open;
mod reference;
