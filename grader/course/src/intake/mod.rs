//! The submissions in what a student handed in. The crate `grader-intake` reads downloads, archives
//! and repositories, and asks the [`finder`] what a submission is.
//!
//! | module | what |
//! | --- | --- |
//! | [`finder`] | the submissions in a folder |
//! | [`starter`] | the files that students begin with |
//! | `flattened` | the folders that a platform has dropped |
//! | `modules`, `overlay` | a student's files laid over them, in Rust and in other languages |
//! | [`strays`] | the files that are tested, and those that are no solution |
//! | [`digests`] | the hashes by which a class knows its submissions |
//! | [`doubts`] | failures that may come from a difference between machines |
//! | `named` | the one submission that `-S` names |

pub mod digests;
pub mod doubts;
pub mod finder;
mod flattened;
mod modules;
mod named;
mod overlay;
pub mod starter;
pub mod strays;

pub use named::{noted_source, source};
