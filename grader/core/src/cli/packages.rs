//! The flags of the commands that create and repair packages: `new`, `setup` and `link`.

use std::path::PathBuf;
use std::str::FromStr;

use anyhow::Context;
use clap::Args;
use clap::builder::BoolishValueParser;

use crate::language::Language;

/// The arguments of `grader new`.
#[derive(Debug, Args)]
pub struct NewArgs {
    /// The lab to create starter code for
    ///
    /// The built-in labs are raft, kv, weather, bank and mapreduce. You can also give `all`, or the
    /// name of one of your course's own labs. Instructors can give the word `lab` to create a
    /// template for a new lab.
    pub lab: String,
    /// Folder for the package, which must be new or empty
    pub path: PathBuf,
    /// Name of the package [default: the name of the folder]
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// Use this language instead of Rust: python, go or java
    #[arg(long, value_name = "LANGUAGE")]
    pub language: Option<&'static Language>,
    /// Also create the files for this CI or autograding service
    ///
    /// The service is github, gitlab, gradescope or classroom50. Repeat the option for several
    /// services.
    #[arg(long, value_name = "SERVICE", value_delimiter = ',')]
    pub ci: Vec<CiService>,
    /// Pin the Rust version that this `grader` was built with
    ///
    /// This adds a `rust-toolchain.toml` to the package. With that Rust version, `grader` can use
    /// its precompiled libraries, and compiles only your own code. This option needs the prebuilt
    /// `grader` from the release archive.
    #[arg(long, conflicts_with = "language")]
    pub pin_rust: bool,
    /// Leave out the dev container, which only students on macOS and Windows need
    ///
    /// The container's folder holds a copy of `grader`, which is by far the largest file of a
    /// package. `grader setup` adds the container later.
    #[arg(long, conflicts_with = "ci")]
    pub no_dev_container: bool,
}

/// The arguments of `grader setup`.
#[derive(Debug, Args)]
pub struct SetupArgs {
    /// Folder of the package, or of the course's Go code
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// Also add the files for this CI or autograding service
    ///
    /// The service is github, gitlab, gradescope or classroom50. Repeat the option for several
    /// services. The files of services that you added earlier are updated even without this option.
    #[arg(long, value_name = "SERVICE", value_delimiter = ',')]
    pub ci: Vec<CiService>,
    /// The lab whose tests the CI jobs and autograders run
    ///
    /// Use the same lab names as for `grader new`. The default is the lab that you last gave with
    /// this option, or otherwise the labs that the package implements.
    #[arg(long, value_name = "LAB")]
    pub lab: Option<String>,
}

/// The arguments of `grader link`.
#[derive(Debug, Args)]
pub struct LinkArgs {
    /// Folder of the package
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

/// The arguments of `grader test-program`.
#[derive(Debug, Args)]
pub struct TestProgramArgs {
    /// Folder of the package
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// Do not remember failed tests
    #[arg(long, env = "GRADER_NO_HISTORY", hide = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub no_history: Option<bool>,
}
