//! The runtime as labs use it. Most tests are one program, which links once. Those that change or
//! look at the whole process have one of their own, and so have those that need tens of thousands
//! of stacks, because a process has room for only so many.

mod common;

mod busy;
mod channel_model;
mod channels;
mod determinism;
mod fatal;
mod groups;
mod guests;
mod races;
mod std_inside;
mod sync;
