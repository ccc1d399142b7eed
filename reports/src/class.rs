//! The summary of a graded class, with one row for each submission.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`compare`] | compares two gradings of a class |
//! | `csv` | CSV output for a spreadsheet or a course platform |
//! | `hand_ins` | the explanation of one grade |
//! | `intake` | data from the platform's download and from the student list |
//! | `remarks` | the remarks that many rows share |
//! | `review` | questions that must be answered before a grade is final |
//! | [`survey`] | problems that many submissions have in common |
//! | `terminal` | text output for the terminal |

pub mod compare;
mod csv;
mod hand_ins;
mod intake;
mod remarks;
mod review;
pub mod survey;
mod terminal;

use std::collections::BTreeMap;
use std::path::Path;

use confine::files::{self, Links};
use protocol::{Clock, harmless};
use serde::{Deserialize, Serialize};

use crate::counts::SuiteCounts;
use crate::json::MAX_REPORT_BYTES;
use crate::model::{Report, Seed, Tool};
use crate::sandbox::Sandbox;
use crate::score::{Flaky, Scheme, Score};
use crate::stored::{ReadError, StoredFile};
use crate::verdict::TestVerdict;

pub use csv::render as to_csv;
pub use hand_ins::{GraceDays, ListedHandIn, RulingOption, render as explanation_to_text};
pub use intake::{HandedIn, Line, List, Origin, Platform};
pub(crate) use remarks::SharedRemarks;
pub use review::{Answer, Question, Topic};
pub use terminal::{questions as questions_to_text, render as to_text};
pub(crate) use terminal::{review_status_summary, sandbox_warnings, score_spread, status_summary};

/// Name and version of the JSON schema of a class summary.
pub const SCHEMA: &str = "lab-class/1";

/// File name of the class summary inside the class's reports folder.
pub const FILE: &str = "summary.json";

/// The summary of a graded class. `grader class` writes it to `summary.json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Class {
    /// Name and version of the JSON schema. The value is [`SCHEMA`].
    pub schema: String,
    /// Name and version of the program that wrote the summary.
    pub tool: Tool,
    /// The base seed that was used for all submissions.
    pub seed: Seed,
    /// The clock (simulated or real) that the runs used.
    #[cfg_attr(test, schemars(with = "crate::schema::Names<Clock>"))]
    pub clock: Clock,
    /// Number of runs of each test.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub count: u64,
    /// The rule that decides how many points a flaky test earns.
    pub flaky: Flaky,
    /// The time zone that was assumed for times that specify no zone. `None` if there is no
    /// deadline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// The maximum score of the lab, if the course states one with the setting `maximum`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub maximum: Option<f64>,
    /// The assignment on the course platform that the grades are exported to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assignment: Option<String>,
    /// The list of the students in the class, if the instructor provided one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub list: Option<List>,
    /// Number of submissions that have not been graded yet.
    pub waiting: u64,
    /// Number of uploads, graded or not, that could not be matched to a student with certainty.
    /// While this number is above zero, exports do not give 0 points to students without a
    /// submission.
    #[serde(default)]
    pub unmatched: u64,
    /// One row for each graded submission, in the order of the roster.
    pub submissions: Vec<Row>,
}

/// The grading status of a submission.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// The tests were run on the submission.
    #[default]
    Graded,
    /// The time limit expired before all tests had run.
    OutOfTime,
    /// The submission does not build, or it requests something that is not allowed.
    DoesNotBuild,
    /// A submission was expected, but none was found.
    NoSubmission,
    /// The upload could not be read, for example because it is a damaged archive.
    Unreadable,
    /// The submission was built, but it did not report what it implements, or it implements nothing
    /// that is tested.
    NoTests,
    /// The grade depends on an assumption, and is on hold until the instructor answers a
    /// [`Question`].
    Review,
}

impl Status {
    /// Returns whether this status implies that the submission's tests were run and a report
    /// exists. Returns false for `Review`, although such a submission may have a report.
    pub fn has_report(self) -> bool {
        matches!(self, Self::Graded | Self::OutOfTime)
    }
}

impl std::fmt::Display for Status {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(match self {
            Self::Graded => "graded",
            Self::OutOfTime => "out of time",
            Self::DoesNotBuild => "does not build",
            Self::NoSubmission => "no submission",
            Self::Unreadable => "unreadable",
            Self::NoTests => "no tests",
            Self::Review => "review",
        })
    }
}

/// The grading result of one submission in the class summary.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Row {
    /// ID of the submission. This is either its folder, relative to the class folder, or the ID
    /// from the roster.
    pub id: String,
    /// Name of the submission's owner, if the roster specifies one.
    pub name: Option<String>,
    /// The values of the remaining roster columns, by column name.
    pub columns: BTreeMap<String, String>,
    /// Path of the submission's folder.
    pub path: String,
    /// Information about how the submission was uploaded.
    #[serde(default, skip_serializing_if = "HandedIn::is_unknown")]
    pub handed_in: HandedIn,
    /// The grading status of the submission.
    pub status: Status,
    /// Set only if the submission is under review. This is the status that the submission gets if
    /// the instructor accepts the assumptions in `questions`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("not" = { "const": "review" })))]
    pub provisional: Option<Status>,
    /// The unanswered questions for the instructor that keep the submission under review.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub questions: Vec<Question>,
    /// Whether this row shows an earlier grade while a new grade is pending. Either the student has
    /// submitted again, or the same submission must be graded again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_outdated: bool,
    /// One-line explanation of the status and the score, such as a build error or a late penalty.
    /// `None` if there is nothing to explain.
    pub reason: Option<String>,
    /// The final score of the submission.
    pub score: Score,
    /// The final score before rounding, if rounding changes it. Exports scale this value, so that
    /// the points are rounded only once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unrounded: Option<Score>,
    /// The points that the tests awarded before the course adjusted the score, for example with a
    /// late penalty. `None` if the score was not adjusted.
    #[serde(default)]
    pub earned: Option<f64>,
    /// The points for the part of the lab that the course grades by hand, before any late penalty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hand_graded: Option<f64>,
    /// Number of days by which the submission was late, rounded up. `None` if there is no deadline
    /// or the upload time is unknown.
    #[serde(default)]
    pub days_late: Option<u64>,
    /// The student's grace days (late days without a penalty), if the course grants any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grace: Option<GraceDays>,
    /// All uploads of the student or team, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hand_ins: Vec<ListedHandIn>,
    /// The points that the tests awarded in each suite.
    pub suites: Vec<SuiteScore>,
    /// Number of tests with each verdict.
    pub tests: TestCounts,
    /// Number of runs that passed or failed.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed_runs: u64,
    /// The flaky tests, ordered by descending failure rate.
    pub flaky: Vec<FlakyTest>,
    /// One-line description of the sandbox that the runs used. `None` if all protections were
    /// active and each server had its own process, or if no sandbox was recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confinement: Option<String>,
    /// Notes about labs that do not build, and about submitted files that were ignored or replaced
    /// by the course's files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Wall-clock time in seconds that grading the submission took, including the build.
    pub wall_s: f64,
    /// The folder with the submission's reports, relative to the class's reports folder.
    pub reports: String,
}

/// The score of a submission in one suite.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SuiteScore {
    /// ID of the suite.
    pub suite: String,
    /// The points earned and the maximum points in the suite.
    #[serde(flatten)]
    pub score: Score,
}

/// Number of tests with each verdict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TestCounts {
    /// Number of tests that passed in every run.
    pub pass: u64,
    /// Number of tests that passed in some runs and failed in others.
    pub flaky: u64,
    /// Number of tests that failed in every run.
    pub fail: u64,
    /// Number of tests for features that the submission does not implement.
    pub not_implemented: u64,
    /// Number of tests whose verdict could not be determined.
    pub undetermined: u64,
}

/// A test that passed in some runs and failed in others.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FlakyTest {
    /// Full ID of the test.
    pub test: String,
    /// Fraction of the test's runs that failed, from 0 to 1.
    #[cfg_attr(test, schemars(range(max = 1)))]
    pub failure_rate: f64,
}

impl Row {
    /// Creates a row with the given `id` and default values in all other fields.
    pub fn new(id: &str) -> Self {
        Self { id: id.to_owned(), ..Self::default() }
    }

    /// Sets the total score and the per-suite scores, which `scheme` computes from `counts`.
    #[must_use]
    pub fn with_points(mut self, counts: &[SuiteCounts], scheme: &Scheme) -> Self {
        let suite_score = |suite: &SuiteCounts| SuiteScore {
            suite: suite.suite.clone(),
            score: scheme.suite(suite).rounded(),
        };
        self.score = scheme.score(counts).rounded();
        self.suites = counts.iter().map(suite_score).collect();
        self
    }

    /// Copies the verdicts, run counts and notes from the submission's `report` into the row. The
    /// points are not changed.
    #[must_use]
    pub fn with_verdicts(mut self, report: &Report) -> Self {
        let totals = &report.totals;
        self.tests = TestCounts {
            pass: totals.pass,
            flaky: totals.flaky,
            fail: totals.fail,
            // Also count the tests of a lab that the submission lacks as not implemented, because a
            // class is graded on all assigned suites.
            not_implemented: totals.not_implemented + totals.absent,
            undetermined: totals.undetermined,
        };
        let weak_sandbox = report
            .sandbox
            .as_ref()
            .filter(|sandbox| !sandbox.is_whole() || sandbox.shared_process().is_some());
        self.confinement = weak_sandbox.map(Sandbox::words);
        self.notes = report.notes_on_files();
        self.runs = totals.runs;
        self.failed_runs = totals.failed_runs;
        let flaky = report.tests().filter(|test| test.verdict == TestVerdict::Flaky);
        self.flaky = flaky
            .map(|test| FlakyTest {
                test: test.id.clone(),
                failure_rate: test.failed as f64 / test.runs as f64,
            })
            .collect();
        self.flaky.sort_by(|a, b| b.failure_rate.total_cmp(&a.failure_rate));
        self
    }
}

impl Class {
    /// Reads the class summary from `folder`, which is the class's reports folder.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read, or is not a summary with the supported schema.
    pub fn read(folder: &Path) -> Result<Self, ReadError> {
        let file = StoredFile { kind: "class summary", path: &folder.join(FILE) };
        let text = files::bytes(file.path, MAX_REPORT_BYTES, Links::Followed);
        let text = text.map_err(|error| file.unreadable(error))?;
        let class: Self = harmless::from_json(&text, &["path", "reports", "line"])
            .map_err(|error| file.invalid(error))?;
        if class.schema != SCHEMA {
            return Err(file.invalid(format!(
                "the file has the schema {:?}, but this grader expects {SCHEMA:?}",
                class.schema
            )));
        }
        Ok(class)
    }

    /// Serializes the summary as JSON with a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a summary is always JSON") + "\n"
    }

    /// Returns the IDs of all suites that any submission was graded with, in order of first
    /// appearance.
    pub fn suites(&self) -> Vec<&str> {
        let mut suites: Vec<&str> = Vec::new();
        for score in self.submissions.iter().flat_map(|row| &row.suites) {
            if !suites.contains(&score.suite.as_str()) {
                suites.push(&score.suite);
            }
        }
        suites
    }
}
