//! The network as servers and tests use it. All tests are one program, which links once.
//!
//! What the suite `labrpc` asks of a network is not repeated here: `labkit` holds this
//! one to it.

mod common;

mod calls;
mod connections;
mod faults;
mod taps;
