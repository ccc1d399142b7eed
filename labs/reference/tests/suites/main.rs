//! Tests that run the lab suites on the reference solutions, inside the test process.

mod common;
mod explore;
mod open;
mod reference;
