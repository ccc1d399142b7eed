//! The arguments of `grader doctor`.

use clap::{Args, ValueEnum};

/// `grader doctor`.
#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// The languages to check [default: that of the current folder, or else all]
    #[arg(value_name = "LANGUAGE", value_delimiter = ',', ignore_case = true)]
    pub languages: Vec<LanguageName>,
}

/// A programming language whose toolchain `grader doctor` can check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LanguageName {
    Rust,
    Python,
    Java,
    Go,
}
