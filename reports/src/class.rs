//! The results of a class: a row for each submission.
//!
//! | module | what |
//! | --- | --- |
//! | [`compare`] | two gradings of a class, compared |
//! | `csv` | for a spreadsheet or a course platform |
//! | `hand_ins` | the explanation of one grade |
//! | `intake` | facts from the download and the list |
//! | `review` | questions that hold a row back |
//! | [`survey`] | what many submissions have trouble with |
//! | `terminal` | for a person |

pub mod compare;
mod csv;
mod hand_ins;
mod intake;
mod review;
pub mod survey;
mod terminal;

use std::collections::BTreeMap;
use std::path::Path;

use confine::files::{self, Links};
use protocol::{Clock, harmless};
use serde::{Deserialize, Serialize};

use crate::counts::SuiteCounts;
use crate::json::READ_CAP;
use crate::model::{Report, Seed, Tool};
use crate::sandbox::Sandbox;
use crate::score::{Flaky, Scheme, Score};
// Versions before 0.3 have this name.
#[doc(hidden)]
pub use crate::stored::ReadError as SummaryError;
use crate::stored::{ReadError, Stored};
use crate::verdict::TestVerdict;

pub use csv::render as to_csv;
pub use hand_ins::{GraceDays, ListedHandIn, render as explanation_to_text};
pub use intake::{HandedIn, Line, List, Origin, Platform};
pub use review::{Answer, Question, Topic};
pub(crate) use terminal::{confinements, held_statuses, scores, statuses};
pub use terminal::{questions as questions_to_text, render as to_text};

/// The schema of a class's summary.
pub const SCHEMA: &str = "lab-class/1";

/// The name of its file in the folder of the class's reports.
pub const FILE: &str = "summary.json";

/// A graded class, as `grader class` writes it to `summary.json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Class {
    /// [`SCHEMA`].
    pub schema: String,
    /// The tool that wrote the summary.
    pub tool: Tool,
    /// Base seed of all submissions.
    pub seed: Seed,
    /// The clock in use.
    #[cfg_attr(test, schemars(with = "crate::schema::Names<Clock>"))]
    pub clock: Clock,
    /// Runs of each test.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub count: u64,
    /// Rule for the points of flaky tests.
    pub flaky: Flaky,
    /// The time zone in which times without one were read, where anything is due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// The assignment on the platform to which grades are exported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assignment: Option<String>,
    /// The list of the class, if one was given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub list: Option<List>,
    /// Submissions that were not graded yet.
    pub waiting: u64,
    /// Rows whose upload has no certain student, graded or not. While there are any, a student
    /// without a submission gets no 0 in an export.
    #[serde(default)]
    pub unmatched: u64,
    /// A row for each submission that was, in the order of the roster.
    pub submissions: Vec<Row>,
}

/// Status of a submission: how far its grading came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// The tests were run.
    Graded,
    /// Time ran out before all tests had run.
    OutOfTime,
    /// It does not build, or asks for something that is refused.
    DoesNotBuild,
    /// There is no submission where there should be one.
    NoSubmission,
    /// It was built, and then did not say what it implements, or implements nothing that is tested.
    NoTests,
    /// Its grade rests on a guess, and waits for the instructor's answer to a [`Question`].
    Review,
}

impl Status {
    /// Whether its tests were run, so that there is a report.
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
            Self::NoTests => "no tests",
            Self::Review => "review",
        })
    }
}

/// One submission.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Row {
    /// Id of the submission: its folder, relative to the class's, or what the roster says.
    pub id: String,
    /// Owner of the submission, where the roster names one.
    pub name: Option<String>,
    /// The roster's other columns.
    pub columns: BTreeMap<String, String>,
    /// Folder of the submission.
    pub path: String,
    /// How it was handed in.
    #[serde(default, skip_serializing_if = "HandedIn::is_unknown")]
    pub handed_in: HandedIn,
    /// How far its grading came.
    pub status: Status,
    /// The status that a row under review gets when its questions are accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("not" = { "const": "review" })))]
    pub provisional: Option<Status>,
    /// The questions that hold it under review.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub questions: Vec<Question>,
    /// Whether this is the grade of an earlier submission, and the latest is still to be graded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_outdated: bool,
    /// Reason for the status, in one line; `None` when all went well.
    pub reason: Option<String>,
    /// The points that count.
    pub score: Score,
    /// The points that count before they are rounded, where that changes them. An export scales
    /// these, so that it rounds once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unrounded: Option<Score>,
    /// The points that its tests gave, where the course made something else of them.
    #[serde(default)]
    pub earned: Option<f64>,
    /// Days that it was late, one that had begun included; none where there is no due time, or
    /// nobody knows when it was handed in.
    #[serde(default)]
    pub days_late: Option<u64>,
    /// The student's free late days, where the course gives any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grace: Option<GraceDays>,
    /// All that the student or team has handed in, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hand_ins: Vec<ListedHandIn>,
    /// The points that its tests gave in each suite.
    pub suites: Vec<SuiteScore>,
    /// Number of its tests, by verdict.
    pub tests: TestCounts,
    /// Runs that passed or failed.
    pub runs: u64,
    /// Those of them that failed.
    pub failed_runs: u64,
    /// Tests that are flaky, the one that fails most often first.
    pub flaky: Vec<FlakyTest>,
    /// How its runs were confined, in a line; none where all protections were in force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confinement: Option<String>,
    /// Labs that do not build, and files that were replaced by the course's or left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Wall seconds that it took, building included.
    pub wall_s: f64,
    /// The folder of its reports, relative to that of the class's.
    pub reports: String,
}

/// The points of a suite.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SuiteScore {
    /// Id of the suite.
    pub suite: String,
    /// Points of the suite.
    #[serde(flatten)]
    pub score: Score,
}

/// Number of tests, by verdict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TestCounts {
    /// Tests that passed in every run.
    pub pass: u64,
    /// Tests that passed in some.
    pub flaky: u64,
    /// Tests that passed in none.
    pub fail: u64,
    /// Tests of what the submission leaves out.
    pub not_implemented: u64,
    /// Tests that nothing can be said about.
    pub undetermined: u64,
}

/// A test that passes now and then.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FlakyTest {
    /// Full id of the test.
    pub test: String,
    /// The part of its runs that failed.
    #[cfg_attr(test, schemars(range(max = 1)))]
    pub failure_rate: f64,
}

impl Row {
    /// The row `id`, of which nothing is known.
    pub fn new(id: &str) -> Self {
        Self {
            id: id.to_owned(),
            name: None,
            columns: BTreeMap::new(),
            path: String::new(),
            handed_in: HandedIn::default(),
            status: Status::Graded,
            provisional: None,
            questions: Vec::new(),
            is_outdated: false,
            reason: None,
            score: Score::default(),
            unrounded: None,
            earned: None,
            days_late: None,
            grace: None,
            hand_ins: Vec::new(),
            suites: Vec::new(),
            tests: TestCounts::default(),
            runs: 0,
            failed_runs: 0,
            flaky: Vec::new(),
            confinement: None,
            notes: Vec::new(),
            wall_s: 0.0,
            reports: String::new(),
        }
    }

    /// Takes in the points of what was counted.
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

    /// Takes in what the report on the submission says, but for points.
    #[must_use]
    pub fn with_verdicts(mut self, report: &Report) -> Self {
        let totals = &report.totals;
        self.tests = TestCounts {
            pass: totals.pass,
            flaky: totals.flaky,
            fail: totals.fail,
            // A class is graded on all suites that it was set, so a lab that is missing is missing
            // work.
            not_implemented: totals.not_implemented + totals.absent,
            undetermined: totals.undetermined,
        };
        let partial =
            report.sandbox.as_ref().filter(|it| !it.is_whole() || it.shared_process().is_some());
        self.confinement = partial.map(Sandbox::words);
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
    /// Reads the summary in `folder`, that of the class's reports.
    ///
    /// # Errors
    /// When it cannot be read, or is no summary of this schema.
    pub fn read(folder: &Path) -> Result<Self, ReadError> {
        let file = Stored { kind: "class summary", path: &folder.join(FILE) };
        let text = files::bytes(file.path, READ_CAP, Links::Followed);
        let text = text.map_err(|why| file.unreadable(why))?;
        let class: Self = harmless::from_json(&text, &["path", "reports", "line"])
            .map_err(|why| file.invalid(why))?;
        if class.schema != SCHEMA {
            return Err(file.invalid(format!("its schema is {:?}, not {SCHEMA:?}", class.schema)));
        }
        Ok(class)
    }

    /// The summary as JSON, ending in a newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a summary is always JSON") + "\n"
    }

    /// Ids of the suites that some submission was graded with, in their order.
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
