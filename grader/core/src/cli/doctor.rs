//! The arguments of `grader doctor`.

use clap::{Args, ValueEnum};

/// The arguments of `grader doctor`.
#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// The programming languages to check
    ///
    /// By default, `grader` checks the language of the current folder and of your settings. If
    /// neither specifies a language, it checks every language that does not need a long build.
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
