//! Builds and grades labs written in Go, with the submission's tests or with the course's tests.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`settings`] | parses the `[go]` table of the settings file |
//! | [`date`] | defines the start date of a run's simulated clock |
//! | [`plan`] | finds the labs in a folder, and reads a course's files |
//! | [`build`] | builds the test binary of a package, and the judge |
//! | `observer` | checks the recording of a run, and updates the verdict |
//! | `wrong_value` | adds the explanation of a wrong value to a failed check |
//! | `failure_cause` | explains a lack of progress, or a log that is too large |
//! | `scenarios` | converts scenarios to JSON for the Go code that runs them |
//! | `calibration` | learns the message format of a Raft before scenarios run |
//! | `course_races` | sets up runs that do not preempt the course's code |
//! | `interface` | implements the backend traits that `grader` calls |
//!
//! The Go code of this backend is in the folders `inspector/`, `judge/`, `runtime/` and `shell/`,
//! next to `src/`.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the grader lives outside every world"
)]
#![allow(clippy::missing_errors_doc, reason = "a `Stop` says itself why the command ends")]

pub mod build;
mod calibration;
mod course_races;
pub mod date;
mod failure_cause;
mod interface;
mod observer;
pub mod plan;
pub mod scenarios;
pub mod settings;
mod wrong_value;

pub use course_races::Spared;
use grader_base::{
    cache, diagnosis, exit, files, harness, machine, process, refusal, signals, terminal,
};
use handin::folders;
pub use interface::CourseTests;
