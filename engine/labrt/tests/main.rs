//! Integration tests that use the `labrt` runtime the way labs do.
//!
//! Most tests are modules of this binary, so that they are linked only once. Tests that change or
//! inspect the whole process have separate binaries. Tests that need tens of thousands of stacks
//! are also separate, because the number of stacks in a process is limited.

mod common;

mod busy;
mod channel_model;
mod channels;
mod deadlocks;
mod determinism;
mod fatal;
mod groups;
mod guests;
mod plain_steps;
mod races;
mod stalls;
mod std_inside;
mod sync;
