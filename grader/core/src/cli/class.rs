//! The flags of `grader class`.

use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{ArgGroup, Args, ValueEnum};

use super::batch::ShardArgs;
use super::values::TimeSpan;
use super::{GoArgs, TestArgs};

const NO_RUN: &str = "Read the uploads and show any questions, but run no tests";
const NO_RUN_DETAILS: &str = "The download is not recorded, so this option cannot change a grade. \
                              Answers that you pass with --answer are still saved. With --shard, \
                              this option also builds everything that the runs need.";

/// The arguments of `grader class`. This command always runs all selected tests, even after a
/// failure.
#[derive(Debug, Args)]
#[command(mut_arg("fail_fast", |arg| arg.hide(true)))]
#[command(mut_arg("no_fail_fast", |arg| arg.hide(true)))]
#[command(mut_arg("no_tests", |arg| arg.hide(true)))]
#[command(mut_arg("no_run", |arg| arg.help(NO_RUN)))]
#[command(mut_arg("no_run", |arg| arg.long_help(format!("{NO_RUN}\n\n{NO_RUN_DETAILS}"))))]
#[command(group = ArgGroup::new("parts").args(["shard", "merge"]).multiple(true))]
pub struct ClassArgs {
    /// Folder or archive with the submissions of the class
    ///
    /// This is either the download from a course platform such as Canvas (as an archive or
    /// unpacked), or a folder that contains one folder, repository or archive for each student.
    #[arg(value_name = "SUBMISSIONS")]
    pub folder: PathBuf,
    /// The lab, suites or tests to grade
    ///
    /// Give a lab (`raft`), a suite ID (`part2`) or any part of a test's name (`figure8`). If all
    /// available tests belong to one lab, you can omit the names to grade that whole lab.
    #[arg(value_name = "NAME", value_delimiter = ',')]
    pub names: Vec<String>,
    /// List of the students, as a CSV or .xlsx file
    ///
    /// Use the gradebook, roster or grading worksheet from your course platform. Any other table
    /// works too, if it has a column with IDs, logins, e-mail addresses or names, or a column
    /// `path` with the path of each submission. Other columns are copied to the summary.
    #[arg(long, env = "GRADER_LIST", value_name = "FILE", hide_env_values = true)]
    pub list: Option<PathBuf>,
    /// Table with the students' teams, or `none`
    ///
    /// The table needs a column that identifies the student, such as `email`, and a column `team`.
    /// Leave out students who work alone. Canvas's roster of a group set also works. `grader`
    /// remembers the file, so you need this option only once for each lab.
    #[arg(long, value_name = "FILE")]
    pub groups: Option<PathBuf>,

    /// Canvas's report on late assignments, which lists the times of late uploads
    ///
    /// Download the report from Course Analytics, under Reports. `grader` keeps a copy in the
    /// grades folder. Pass a new report whenever you download the submissions again.
    #[arg(long, value_name = "FILE")]
    pub late_report: Option<PathBuf>,

    /// Table of extensions and manual points, as a CSV or .xlsx file
    ///
    /// The table needs a column that identifies the student, such as `id`. The optional columns are
    /// `submitted` (the time of submission), `due` (an extended deadline), `hand-graded` (points
    /// for a part that the tests do not grade), `points` (a final grade that you set), `bonus`
    /// (extra points), `extra-grace-days` (more grace days for the term) and `reason` (a remark
    /// that the student sees).
    #[arg(long, env = "GRADER_EXCEPTIONS", value_name = "FILE", hide_env_values = true)]
    pub exceptions: Option<PathBuf>,
    /// Grade only these submissions
    ///
    /// Use the IDs from the summary. Separate several IDs with commas, or repeat the option.
    #[arg(long, value_name = "ID", conflicts_with = "shard")]
    pub only: Vec<String>,
    /// Test these submissions again, even if they are already graded
    #[arg(long, value_name = "ID")]
    pub again: Vec<String>,
    /// Test all uploads of these students, and explain their grades
    ///
    /// For each upload or commit, the output shows its time, its points, whether it determines the
    /// grade, and the options with which you can overrule that decision.
    #[arg(long, value_name = "ID", conflicts_with = "no_run")]
    pub explain: Vec<String>,
    /// Grade this upload or commit for a student
    ///
    /// Copy the value from the output of --explain. SUBMISSION can also be the ID of any commit in
    /// the student's repository. The ruling also applies to the student's partners. The late
    /// penalty still applies. `grader` remembers your ruling until you withdraw it.
    #[arg(long = "use", value_name = "STUDENT=SUBMISSION", conflicts_with = "no_run")]
    pub use_submission: Vec<String>,
    /// Do not grade an upload, a commit or a whole download
    ///
    /// Give `STUDENT=SUBMISSION` or `download-N`, as --explain shows it. Nothing is deleted.
    /// `grader` remembers your ruling until you withdraw it.
    #[arg(long, value_name = "WHAT", conflicts_with = "no_run")]
    pub ignore: Vec<String>,
    /// Withdraw a ruling that you made with --use or --ignore
    ///
    /// Give the same value as for the ruling.
    #[arg(long, value_name = "WHAT", conflicts_with = "no_run")]
    pub withdraw: Vec<String>,
    /// Grades folders of earlier labs, required if the course has grace days
    ///
    /// Grace days are late days without a penalty, which each student has for the whole term. The
    /// days that a student used in these labs are not available for this lab. It is enough to name
    /// the previous lab, because the labs that it counted are counted too. `grader` remembers the
    /// folders, so you need this option only once. For the first lab, pass `--earlier none`.
    #[arg(long, value_name = "DIR", value_delimiter = ',')]
    pub earlier: Vec<PathBuf>,
    /// Answer a question about a grade that is under review
    ///
    /// If `grader` cannot decide something, such as which student an upload belongs to, it prints a
    /// question and the --answer option for each choice. `--answer all=accept` accepts the
    /// provisional result of every open question. `grader` remembers your answers.
    #[arg(long, value_name = "QUESTION=CHOICE")]
    pub answer: Vec<String>,
    /// Copy these submissions so that you can fix them, and exit
    ///
    /// Each copy goes to `repairs/ID` in the grades folder. Edit the copy, and then run your usual
    /// `grader class` command. The copy is then graded instead of the student's upload.
    #[arg(long, value_name = "ID")]
    pub repair: Vec<String>,
    /// Test the whole class again if the tests, limits or `grader` have changed
    ///
    /// The stored uploads, your answers and your repairs still apply. The old summary and reports
    /// move to the subfolder `earlier` of the grades folder.
    #[arg(long)]
    pub regrade: bool,
    /// The option that selects a shard of the class.
    #[command(flatten)]
    pub shard: ShardArgs,
    /// Balance the shards with the timings of an earlier grading
    ///
    /// DIR is the grades folder of the earlier grading. Give the same folder to all shards.
    #[arg(long, value_name = "DIR", requires = "parts")]
    pub costs: Option<PathBuf>,
    /// Merge the grades folders that the shards wrote
    ///
    /// Any submission that is missing from these folders is graded now.
    #[arg(long, value_name = "DIR", num_args = 1.., value_delimiter = ',')]
    pub merge: Vec<PathBuf>,
    /// The grades folder, in which reports and progress are stored
    ///
    /// The default is a folder next to SUBMISSIONS, with `-grades` added to the name. With --shard,
    /// `-grades-K-of-N` is added instead.
    #[arg(long, short, env = "GRADER_OUT", value_name = "DIR", hide_env_values = true)]
    pub out: Option<PathBuf>,
    /// Also write the reports as web pages
    ///
    /// `index.html` gives an overview of the class. Each submission gets `report.html` for you, and
    /// `student.html` for the student. `student.html` omits the hidden tests.
    #[arg(long, env = "GRADER_CLASS_HTML", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub html: Option<bool>,
    /// Time limit for all tests of one submission
    ///
    /// The default is 10 seconds for each planned run, and at least 10 minutes. A submission that
    /// runs out of time is under review, and is tested again if you raise the limit. Write the time
    /// as `90s`, `10m` or a number of seconds.
    #[arg(long, env = "GRADER_SUBMISSION_TIME", value_name = "TIME", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub submission_time: Option<TimeSpan>,
    /// Time limit for grading the whole class
    ///
    /// After this time, `grader` does not start on any more submissions. Run the same command again
    /// to continue. This is not the assignment's due date, which is `due` under `[late]` in
    /// grader.toml.
    #[arg(long, env = "GRADER_DEADLINE", value_name = "TIME", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub deadline: Option<TimeSpan>,
    /// Accept that submissions are missing from the download
    ///
    /// With this option, the class is graded even if very few of the listed students have a
    /// submission. If a submission was graded earlier but is now missing, its grade is replaced by
    /// "no submission".
    #[arg(long)]
    pub accept_missing: bool,
    /// Export the grades for this course platform
    ///
    /// This writes a file such as `canvas.csv` to the grades folder, and a zip file with feedback
    /// for the students. Pass the platform's own gradebook or worksheet with --list.
    #[arg(long, value_name = "PLATFORM", value_delimiter = ',')]
    pub export: Vec<Gradebook>,
    /// Title or ID of the Canvas assignment that gets the grades
    ///
    /// You can omit this option if the gradebook contains only one assignment, and that assignment
    /// has no grades yet.
    #[arg(long, value_name = "NAME")]
    pub assignment: Option<String>,
    /// The option that specifies the starter package.
    #[command(flatten)]
    pub starter: StarterArgs,
    /// The options for labs in Go.
    #[command(flatten)]
    pub go: GoArgs,
    /// The options that select the tests and control how they are run.
    #[command(flatten)]
    pub tests: TestArgs,
}

/// The option that specifies the starter package.
#[derive(Clone, Debug, Default, Args)]
pub struct StarterArgs {
    /// Folder with the starter code that the students were given
    ///
    /// If a student submits only some files, such as `raft.py`, the other files are taken from this
    /// folder. The default is the starter that `grader new` creates.
    #[arg(long, env = "GRADER_STARTER", value_name = "DIR", hide_env_values = true)]
    pub starter: Option<PathBuf>,
}

/// A course platform that can import the exported grades.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Gradebook {
    /// Write a file for "Grades > Import" in Canvas
    Canvas,
    /// Write a file for "Upload grading worksheet" in Moodle
    Moodle,
}

/// The rule that selects which of a student's uploads determines the grade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum UploadSelection {
    /// The latest upload that is early enough to get points
    Latest,
    /// The upload with the most points after any late penalty
    Best,
}
