//! The flags of the commands that create and repair packages: `new`, `setup` and `link`.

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
    pub ci: Vec<CiService>,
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
    pub ci: Vec<CiService>,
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

/// A CI or autograding service that runs `grader`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CiService {
    /// GitHub Actions.
    GitHub,
    /// GitLab CI/CD.
    GitLab,
    /// Gradescope, which takes the autograder as a zip file.
    Gradescope,
    /// Classroom 50, which takes the autograder as a folder.
    Classroom50,
}

const SERVICE_NAMES: [(&str, CiService); 4] = [
    ("github", CiService::GitHub),
    ("gitlab", CiService::GitLab),
    ("gradescope", CiService::Gradescope),
    ("classroom50", CiService::Classroom50),
];

impl CiService {
    /// Returns the path of the main file that is generated for this service.
    pub fn entry_file(self) -> &'static str {
        match self {
            Self::GitHub => ".github/workflows/grade.yml",
            Self::GitLab => ".gitlab-ci.yml",
            Self::Gradescope => "autograder.zip",
            Self::Classroom50 => "classroom50/autograder.py",
        }
    }

    /// Returns `true` if this service awards grades, and therefore needs the course's tests and
    /// points.
    pub fn is_autograder(self) -> bool {
        matches!(self, Self::Gradescope | Self::Classroom50)
    }

    /// Returns all supported services.
    pub fn all() -> impl Iterator<Item = Self> {
        SERVICE_NAMES.into_iter().map(|(_, service)| service)
    }
}

impl FromStr for CiService {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let found = SERVICE_NAMES.iter().find(|(name, _)| *name == text);
        let names = SERVICE_NAMES.map(|(name, _)| name);
        found.map(|(_, ci)| *ci).with_context(|| format!("expected one of {}", names.join(", ")))
    }
}
