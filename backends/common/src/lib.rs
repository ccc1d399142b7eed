//! What the command `grader` and its backends share. A backend finds, builds and lists one kind of
//! submission.
//!
//! | module | what |
//! | --- | --- |
//! | [`interface`] | what the command asks of a backend |
//! | [`work`] | the files of a submission |
//! | [`harness`] | a submission that is built, and what judges it |
//! | [`trial`] | tries a known-good submission before a failure is blamed on a student |
//! | [`diagnosis`] | messages of a compiler |
//! | [`refusal`] | what a submission may not have in it |
//! | [`cache`] | folders that are kept while somebody uses them |
//! | [`machine`] | checks that the machine has what the work needs |
//! | [`process`] | helper processes, read line by line |
//! | [`signals`] | Ctrl-C and the like |
//! | [`terminal`] | colours and messages |
//! | [`settings`] | values of the settings file |
//! | [`files`] | files that others may have made, read within bounds |
//! | [`exit`] | exit codes, and the error that carries one |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the grader lives outside every world"
)]
#![allow(clippy::missing_errors_doc, reason = "a `Stop` says itself why the command ends")]

pub mod cache;
pub mod diagnosis;
pub mod exit;
pub mod files;
pub mod harness;
pub mod interface;
pub mod machine;
pub mod process;
pub mod refusal;
pub mod settings;
pub mod signals;
pub mod terminal;
pub mod trial;
pub mod work;
