//! Runs `grader class` in tests without a compiler. A fake `Examiner` reads the number of passing
//! tests from the submission's source code.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use protocol::{Catalogue, Failure, FailureKind, Record, Request};
use reports::{Aggregate, Report, RunOutcome};
use serde_json::json;

use crate::cli::{self, Command};
use crate::examiner::Examiner;
use crate::exit::{PASSED, Result};
use crate::folders::ReportFolders;
use crate::invocation::{self, Invocation};
use crate::plan::ClassPlan;
use crate::session::metadata;
use crate::settings::{DiscoveredFiles, Settings};
use crate::signals::Interrupt;
use crate::terminal::ProgressMode;
use crate::workers::TaskContext;
use crate::workers::environment::GradeOptions;
use grader_core::plan::TestPlan;
use grader_core::plan::submission::Source;

pub(crate) static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(|| {
    let test = |id| {
        json!({
            "id": id, "course_name": "", "description": "", "steps": [], "points": 1, "limits": {},
        })
    };
    let tests = ["s/one", "s/two"].map(test);
    let suite = json!({
        "id": "s", "title": "", "course": "", "budget_s": 1, "implemented": true, "tests": tests,
    });
    let catalogue = json!({"protocol": protocol::PROTOCOL, "submission": "", "suites": [suite]});
    serde_json::from_value(catalogue).expect("a catalogue")
});

static INTERRUPT: LazyLock<Interrupt> = LazyLock::new(|| Interrupt::listen().expect("signals"));

/// Runs `grader class` with the arguments in `command_line` and the settings in the current
/// directory. Returns the exit code.
pub(crate) fn run_class(command_line: &str) -> Result<u8> {
    let words = command_line.split_whitespace().map(String::from);
    run_plan(plan_from_words(words, "grader.toml".as_ref())?, &FakeExaminer)
}

/// Combines the arguments in `command_line` with the settings in `settings_file`. In the arguments,
/// `@` stands for `folder`.
pub(crate) fn parse_plan(
    command_line: &str,
    folder: &Path,
    settings_file: &Path,
) -> Result<ClassPlan> {
    let folder = folder.to_string_lossy();
    let words = command_line.split_whitespace().map(|word| word.replace('@', &folder));
    plan_from_words(words, settings_file)
}

fn plan_from_words(words: impl Iterator<Item = String>, settings_file: &Path) -> Result<ClassPlan> {
    let argv = ["grader", "class"].map(String::from).into_iter().chain(words);
    let Command::Class(args) = cli::parse(argv).expect("valid words").command else {
        unreachable!("the command is `class`")
    };
    let settings =
        Settings::find(Some(settings_file), None, Path::new("."), DiscoveredFiles::None)?;
    ClassPlan::new(args, &settings)
}

/// Grades the class in `plan` with `examiner`. Returns the exit code.
pub(crate) fn run_plan(plan: ClassPlan, examiner: &dyn Examiner) -> Result<u8> {
    let is_preview = plan.is_preview;
    let class = invocation::load_class(plan, !is_preview)?;
    if is_preview {
        return invocation::show_questions(class);
    }
    if !class.plan.repair.is_empty() {
        return invocation::begin_repairs(class).map(|()| PASSED);
    }
    let grading = Invocation {
        examiner,
        catalogue: &CATALOGUE,
        folders: &ReportFolders::prepare(&class.plan.out_folder)?,
        interrupt: &INTERRUPT,
        progress: ProgressMode::None,
        private_folders: Vec::new(),
        start: Instant::now(),
    };
    grading.grade(class)
}

/// Returns the `lib.rs` of a fake submission that passes `passes` tests. `version` makes the
/// content of each upload unique.
pub(crate) fn library_source(passes: usize, version: usize) -> String {
    format!("pub const VERSION: u32 = {version};\n{}", "// passes\n".repeat(passes))
}

/// Produces fake test results for a submission. Each type that implements this trait also
/// implements [`Examiner`], and reports that every submission builds and starts.
pub(crate) trait FakeRuns: Sync {
    fn report(&self, source: &Source, plan: &TestPlan) -> Result<Report>;

    /// See [`Examiner::failure_question`].
    fn question_about_failure(&self) -> Option<String> {
        None
    }
}

impl<T: FakeRuns> Examiner for T {
    fn build_settings(&self) -> Result<Vec<(&'static str, String)>> {
        Ok(Vec::new())
    }

    fn try_start(&self, _: &Source, _: &TestPlan) -> Result<()> {
        Ok(())
    }

    fn validate_setup(&self, _: &ClassPlan, _: &Catalogue) -> Result<()> {
        Ok(())
    }

    fn grade(
        &self,
        source: &Source,
        plan: &TestPlan,
        _: GradeOptions<'_>,
        _: PathBuf,
        _: TaskContext<'_>,
    ) -> Result<Report> {
        self.report(source, plan)
    }

    fn failure_question(&self, _: &Source) -> Option<String> {
        self.question_about_failure()
    }
}

pub(crate) struct FakeExaminer;

impl FakeRuns for FakeExaminer {
    fn report(&self, source: &Source, plan: &TestPlan) -> Result<Report> {
        let library = fs::read_to_string(source.path().join("src/lib.rs")).expect("a library");
        let mut aggregate = Aggregate::new(CATALOGUE.suites.clone(), 1);
        for (index, test) in CATALOGUE.suites[0].tests.iter().enumerate() {
            let fails = index >= library.matches("// passes").count();
            aggregate.record(&RunOutcome {
                test: test.id.clone(),
                iteration: 0,
                seed: 1,
                failure: fails.then(|| Failure::new(FailureKind::Check, "it is wrong")),
                record: (!fails).then(|| Record::passed(&Request::new(&test.id, 1, ""))),
                is_disturbed: false,
                replay: String::new(),
                wall_s: 0.0,
                cpu_s: None,
                log: None,
                output: Vec::new(),
            });
        }
        let session = reports::Session {
            tool: metadata::tool_info(),
            seed: plan.seed,
            clock: plan.environment.clock,
            policy: plan.environment.policy,
            submission: reports::SubmissionInfo { name: "raft".to_owned(), path: None },
            started: jiff::Timestamp::UNIX_EPOCH,
            logs: None,
            sandbox: None,
            denies_warnings: false,
            notes: Vec::new(),
        };
        Ok(aggregate.report(&session, Duration::ZERO, false))
    }
}
