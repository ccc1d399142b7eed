//! The flags that select the report formats and their output files.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{ArgMatches, Args, Command, FromArgMatches, ValueEnum, value_parser};
use reports::format::{self, Format};

use super::flag::flag_with_variable;

/// The options that select report formats and their files. The file name `-` means standard output,
/// which only one report can use.
#[derive(Clone, Debug, Default, Args)]
#[expect(clippy::doc_markdown, reason = "clap shows it as it is")]
pub struct OutputArgs {
    #[command(flatten)]
    pub(crate) files: ReportFiles,
    /// How to report flaky tests in JUnit XML [default: fail]
    ///
    /// A test is flaky if some of its runs pass and others fail.
    #[arg(long, env = "GRADER_JUNIT_FLAKY", value_name = "VERDICT", hide_env_values = true)]
    pub(crate) junit_flaky: Option<JunitFlaky>,
    /// Write annotations and a job summary for GitHub Actions
    #[arg(long, env = "GRADER_GITHUB", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub(crate) github: Option<bool>,
}

impl OutputArgs {
    /// Returns `true` if an output is meant for GitHub Actions or for a course platform. These
    /// platforms award points or show the results to other people.
    pub fn is_for_platform(&self) -> bool {
        self.github.unwrap_or(false) || self.files.iter().any(|(format, _)| format.gives_points())
    }
}

/// The output file of each requested report format, keyed by the format's name. Each format has its
/// own flag.
#[derive(Clone, Debug, Default)]
pub struct ReportFiles(pub BTreeMap<&'static str, PathBuf>);

impl ReportFiles {
    /// Returns each requested report format together with its output file.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&'static Format, &PathBuf)> {
        format::ALL.iter().filter_map(|format| Some((format, self.0.get(format.name)?)))
    }
}

impl Args for ReportFiles {
    fn augment_args(command: Command) -> Command {
        let details = "If FILE is `-`, the report goes to standard output, and messages go to \
                       standard error.";
        command.args(format::ALL.iter().map(|format| {
            let flag = flag_with_variable(format.name, format.help, details);
            flag.value_name("FILE").value_parser(value_parser!(PathBuf))
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for ReportFiles {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let file = |format: &Format| Some((format.name, matches.get_one(format.name).cloned()?));
        Ok(Self(format::ALL.iter().filter_map(file).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.extend(Self::from_arg_matches(matches)?.0);
        Ok(())
    }
}

/// How a flaky test is reported in `JUnit` XML.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum JunitFlaky {
    /// Report a flaky test as failed.
    #[default]
    Fail,
    /// Report a flaky test as passed, and list its failed runs.
    Pass,
}

impl From<JunitFlaky> for reports::junit::Flaky {
    fn from(flaky: JunitFlaky) -> Self {
        match flaky {
            JunitFlaky::Fail => Self::Fails,
            JunitFlaky::Pass => Self::Passes,
        }
    }
}
