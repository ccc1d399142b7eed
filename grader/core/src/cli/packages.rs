//! The flags of commands that make packages and mend them.

use std::path::PathBuf;
use std::str::FromStr;

use anyhow::Context;
use clap::Args;

use crate::language::Language;

/// `grader new`.
#[derive(Debug, Args)]
pub struct NewArgs {
    /// The lab: raft, kv, weather, bank, mapreduce, all, or a course's; or `lab` for a new lab
    pub lab: String,
    /// Folder for the package; it must be new or empty
    pub path: PathBuf,
    /// Name of the package [default: the folder's]
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// Write servers in this language instead of Rust: python, go or java
    #[arg(long, value_name = "LANGUAGE")]
    pub language: Option<&'static Language>,
    /// Also create files for automatic grading: github, gitlab, gradescope or classroom50; repeat
    /// for more
    #[arg(long, value_name = "WHERE", value_delimiter = ',')]
    pub ci: Vec<Ci>,
    /// Add a rust-toolchain.toml that selects the Rust with which only the package's own code is
    /// compiled; needs the release archive
    #[arg(long, conflicts_with = "language")]
    pub pin_rust: bool,
}

/// `grader setup`.
#[derive(Debug, Args)]
pub struct SetupArgs {
    /// Folder of the package, or of the course in Go
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// Also add files for automatic grading: github, gitlab, gradescope or classroom50; repeat for
    /// more. Those that are there are always renewed
    #[arg(long, value_name = "WHERE", value_delimiter = ',')]
    pub ci: Vec<Ci>,
    /// The lab whose suites are run, as for `grader new` [default: what the package implements]
    #[arg(long, value_name = "LAB")]
    pub lab: Option<String>,
}

/// `grader link`.
#[derive(Debug, Args)]
pub struct LinkArgs {
    /// The package's folder
    #[arg(default_value = ".")]
    pub path: PathBuf,
}

/// The service that runs the grader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ci {
    /// GitHub Actions.
    GitHub,
    /// GitLab CI/CD.
    GitLab,
    /// Gradescope, by an autograder in a zip.
    Gradescope,
    /// Classroom 50, by an autograder in a folder.
    Classroom50,
}

const NAMES: [(&str, Ci); 4] = [
    ("github", Ci::GitHub),
    ("gitlab", Ci::GitLab),
    ("gradescope", Ci::Gradescope),
    ("classroom50", Ci::Classroom50),
];

impl Ci {
    /// The file that the service starts from.
    pub fn file(self) -> &'static str {
        match self {
            Self::GitHub => ".github/workflows/grade.yml",
            Self::GitLab => ".gitlab-ci.yml",
            Self::Gradescope => "autograder.zip",
            Self::Classroom50 => "classroom50/autograder.py",
        }
    }

    /// Whether it gives grades, and so has the course's tests and points.
    pub fn is_autograder(self) -> bool {
        matches!(self, Self::Gradescope | Self::Classroom50)
    }

    /// All services.
    pub fn all() -> impl Iterator<Item = Self> {
        NAMES.into_iter().map(|(_, service)| service)
    }
}

impl FromStr for Ci {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let found = NAMES.iter().find(|(name, _)| *name == text);
        let names = NAMES.map(|(name, _)| name);
        found.map(|(_, ci)| *ci).with_context(|| format!("expected one of {}", names.join(", ")))
    }
}
