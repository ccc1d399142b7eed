//! The submissions in what a student handed in. The crate `classroom` reads downloads, archives and
//! repositories, and asks the [`finder`] what a submission is.
//!
//! | module | what |
//! | --- | --- |
//! | [`finder`] | the submissions in a folder |
//! | [`starter`] | starter packages, and single files laid over them |
//! | `strays` | the files that are tested, and those that are no solution |
//! | `named` | the one submission that `-S` names |

pub(crate) mod finder;
mod named;
pub(crate) mod starter;
mod strays;

pub(crate) use named::source;
