//! Code that the `grader` command shares with its backends. A backend finds, builds and lists one
//! kind of submission.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`interface`] | the traits that a backend implements |
//! | [`work`] | reads and hashes the files of a submission |
//! | [`harness`] | a built submission, with its judge and its list of tests |
//! | [`trial`] | runs a known-good submission before a failure is blamed on a student |
//! | [`diagnosis`] | collects compiler errors |
//! | [`refusal`] | errors for forbidden content in a submission |
//! | [`cache`] | the build cache, which also contains logs, and its size limit |
//! | [`machine`] | checks that the machine has the required resources |
//! | [`process`] | runs a subprocess and reads its output line by line |
//! | [`budget`] | enforces limits on a compiler, or on a submission's code outside a run |
//! | [`parallel`] | a pool of worker threads |
//! | [`session_delay`] | measures how much a busy machine delays all runs together |
//! | [`explanation`] | repeats a failed run with a more detailed recording |
//! | `leftovers` | removes the temporary folders of a process that was killed |
//! | [`signals`] | handles Ctrl-C, SIGTERM and SIGHUP |
//! | [`terminal`] | prints messages and reports, and draws progress bars and spinners |
//! | [`settings`] | parses values in the settings file |
//! | [`duration`] | parses and formats durations such as `10m` |
//! | [`files`] | reads untrusted files with a size limit |
//! | [`exit`] | exit codes, and the error type that carries an exit code |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the grader lives outside every world"
)]
#![allow(clippy::missing_errors_doc, reason = "a `Stop` says itself why the command ends")]

pub mod budget;
pub mod cache;
pub mod diagnosis;
pub mod duration;
pub mod exit;
pub mod explanation;
pub mod files;
pub mod harness;
pub mod interface;
mod leftovers;
pub mod machine;
pub mod parallel;
pub mod process;
pub mod refusal;
pub mod session_delay;
pub mod settings;
pub mod signals;
pub mod terminal;
pub mod trial;
pub mod work;
