//! The flags of `grader class`.

use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{ArgGroup, Args, ValueEnum};

use super::batch::ShardArgs;
use super::values::TimeSpan;
use super::{GoArgs, TestArgs};

const NO_RUN: &str = "Read the uploads and show the questions about them, but run nothing. With \
                      --shard, also build what the runs need";

/// `grader class`. It is graded whole, whatever fails.
#[derive(Debug, Args)]
#[command(mut_arg("fail_fast", |arg| arg.hide(true)))]
#[command(mut_arg("no_fail_fast", |arg| arg.hide(true)))]
#[command(mut_arg("no_tests", |arg| arg.hide(true)))]
#[command(mut_arg("no_run", |arg| arg.help(NO_RUN)))]
#[command(group = ArgGroup::new("parts").args(["shard", "merge"]).multiple(true))]
pub struct ClassArgs {
    /// The download from a course platform, packed or not; or a folder with a folder, a
    /// repository or an archive for each student
    #[arg(value_name = "DIR")]
    pub folder: PathBuf,
    /// The suites and tests to run, or the lab, as for `grader run` [default: all, where there are
    /// tests for one lab only]
    #[arg(value_name = "NAME", value_delimiter = ',')]
    pub names: Vec<String>,
    /// The students, as CSV or .xlsx: the platform's gradebook, roster or worksheet, or any table
    /// with ids, logins, addresses, names or a column `path`; other columns are copied to the
    /// summary
    #[arg(long, env = "GRADER_LIST", value_name = "FILE", hide_env_values = true)]
    pub list: Option<PathBuf>,
    /// Exceptions for single students, as CSV or .xlsx: a column that says whose they are, and any
    /// of `submitted` (when it was handed in), `due` (an extension), `points` (set by hand),
    /// `bonus` and `reason`
    #[arg(long, env = "GRADER_EXCEPTIONS", value_name = "FILE", hide_env_values = true)]
    pub exceptions: Option<PathBuf>,
    /// Grade only these submissions now, by their ids in the summary; separate them with commas or
    /// repeat the flag
    #[arg(long, value_name = "ID", conflicts_with = "shard")]
    pub only: Vec<String>,
    /// Grade these submissions again, although they have a grade
    #[arg(long, value_name = "ID")]
    pub again: Vec<String>,
    /// Run every hand-in of these students, and show its time, its points, and which one counts
    #[arg(long, value_name = "ID", conflicts_with = "no_run")]
    pub explain: Vec<String>,
    /// The grades folders of the term's earlier labs, whose grace days are used up; kept for later
    /// calls
    #[arg(long, value_name = "DIR", value_delimiter = ',')]
    pub earlier: Vec<PathBuf>,
    /// Answer a question about a row under review, as its list of questions shows; all=accept
    /// accepts every open one. Answers are kept for later calls
    #[arg(long, value_name = "QUESTION=CHOICE")]
    pub answer: Vec<String>,
    /// Copy the work of these submissions to repairs/ID in the folder for reports, and stop. Edit
    /// it there; from the next call on, it counts in place of the upload
    #[arg(long, value_name = "ID")]
    pub repair: Vec<String>,
    /// For a regrading into another --out: take over the answers, the repairs and the record of
    /// exports from this earlier folder of reports
    #[arg(long, value_name = "DIR")]
    pub take_over: Option<PathBuf>,
    /// The part of the class that is graded.
    #[command(flatten)]
    pub shard: ShardArgs,
    /// Balance the shards by the time that each submission took in an earlier grading: the folder
    /// with its reports, the same for all shards
    #[arg(long, value_name = "DIR", requires = "parts")]
    pub costs: Option<PathBuf>,
    /// Take over what other machines graded into these folders; what is still missing is graded now
    #[arg(long, value_name = "DIR", num_args = 1.., value_delimiter = ',')]
    pub merge: Vec<PathBuf>,
    /// Folder for reports and progress [default: DIR-grades, beside DIR; DIR-grades-K-of-N for a
    /// shard]
    #[arg(long, short, env = "GRADER_OUT", value_name = "DIR", hide_env_values = true)]
    pub out: Option<PathBuf>,
    /// Also write web pages: index.html about the class, and for each submission report.html, and
    /// student.html without hidden tests
    #[arg(long, env = "GRADER_CLASS_HTML", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub html: Option<bool>,
    /// Time limit for the tests of one submission: 90s, 10m, or a number of seconds. Tests that
    /// have not run by then give no points [default: 10m]
    #[arg(long, env = "GRADER_SUBMISSION_TIME", value_name = "TIME", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub submission_time: Option<TimeSpan>,
    /// Time limit for the whole class. No submission is started after it; run the command again to
    /// continue
    #[arg(long, env = "GRADER_DEADLINE", value_name = "TIME", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub deadline: Option<TimeSpan>,
    /// Accept that submissions are missing: grade the class even if hardly any of those listed are
    /// found, and let "no submission" replace earlier grades
    #[arg(long)]
    pub accept_missing: bool,
    /// Grades for a platform.
    #[command(flatten)]
    pub export: ExportArgs,
    /// For single files in Rust.
    #[command(flatten)]
    pub starter: StarterArgs,
    /// For labs in Go.
    #[command(flatten)]
    pub go: GoArgs,
    /// Which tests, how often and how.
    #[command(flatten)]
    pub tests: TestArgs,
}

/// The export of a class's grades.
#[derive(Debug, Args)]
pub struct ExportArgs {
    /// Write a class's grades for this platform's import, to canvas.csv or moodle.csv beside the
    /// summary, and the students' feedback to a zip file
    #[arg(long, value_name = "PLATFORM", value_delimiter = ',')]
    pub export: Vec<Gradebook>,
    /// The assignment in Canvas's gradebook that gets the grades, by its title or its id [default:
    /// its only assignment, if that has no grades]
    #[arg(long, value_name = "NAME")]
    pub assignment: Option<String>,
}

/// The package that students began with.
#[derive(Clone, Debug, Default, Args)]
pub struct StarterArgs {
    /// The folder that students began with; it supplies the files that they do not hand in
    /// [default: that of `grader new`]
    #[arg(long, env = "GRADER_STARTER", value_name = "DIR", hide_env_values = true)]
    pub starter: Option<PathBuf>,
}

/// A course platform that can import the exported grades.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Gradebook {
    /// For Grades > Import
    Canvas,
    /// For an assignment's "Upload grading worksheet"
    Moodle,
}

impl Gradebook {
    /// Returns `true` if `name` is the `--export` value that selects this platform.
    pub fn has_name(self, name: &str) -> bool {
        self.to_possible_value().is_some_and(|value| value.get_name() == name)
    }
}

/// The rule that selects which of a student's uploads determines the grade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum UploadSelection {
    /// The latest that is not too late for any points
    Latest,
    /// The one with the most points after any penalty
    Best,
}
