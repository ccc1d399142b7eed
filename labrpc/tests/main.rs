//! Integration tests that use the `labrpc` network the way servers and test drivers do. All tests
//! are modules of this binary, so that they are linked only once.
//!
//! These tests do not repeat the checks of the `labrpc` suite, because `labkit` already runs that
//! suite on this implementation.

mod common;

mod calls;
mod connections;
mod faults;
mod mesh;
mod taps;
