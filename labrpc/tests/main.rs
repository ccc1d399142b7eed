//! The network as servers and tests use it. All tests are one program, which links once.
//!
//! The checks of the suite `labrpc` are not repeated here: `labkit` holds this
//! one to it.

mod common;

mod calls;
mod connections;
mod faults;
mod taps;
