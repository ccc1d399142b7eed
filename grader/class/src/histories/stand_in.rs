//! `grader class` without a compiler: a submission's source says how many tests it passes.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use protocol::{Catalogue, Failure, FailureKind, Record, Request};
use reports::{Aggregate, Report, RunOutcome};
use serde_json::json;

use crate::call::{self, Call};
use crate::cli::{self, Command};
use crate::examiner::Examiner;
use crate::exit::{PASSED, Result};
use crate::folders::ReportFolders;
use crate::plan::ClassPlan;
use crate::session::about;
use crate::settings::{Settings, Unnamed};
use crate::signals::Interrupt;
use crate::terminal::ProgressMode;
use crate::workers::Turn;
use crate::workers::environment::GradeOptions;
use grader_core::plan::TestPlan;
use grader_core::plan::submission::Source;

static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(|| {
    let test = |id| {
        json!({
            "id": id, "course_name": "", "description": "", "steps": [], "points": 1, "limits": {},
        })
    };
    let tests = ["s/one", "s/two"].map(test);
    let suite = json!({
        "id": "s", "title": "", "course": "", "budget_s": 1, "implemented": true, "tests": tests,
    });
    let all = json!({"protocol": protocol::PROTOCOL, "submission": "", "suites": [suite]});
    serde_json::from_value(all).expect("a catalogue")
});

static INTERRUPT: LazyLock<Interrupt> = LazyLock::new(|| Interrupt::listen().expect("signals"));

/// Runs `grader class WORDS` with the settings in the current folder, and returns its exit code.
pub(crate) fn class(words: &str) -> Result<u8> {
    let words = ["grader", "class"].into_iter().chain(words.split_whitespace());
    let Command::Class(args) = cli::parse(words).expect("valid words").command else {
        unreachable!("the command is `class`")
    };
    let settings =
        Settings::find(Some("grader.toml".as_ref()), None, Path::new("."), Unnamed::None)?;
    let class = call::read(ClassPlan::new(args, &settings)?, true)?;
    if !class.plan.repair.is_empty() {
        return call::begin_repairs(class).map(|()| PASSED);
    }
    let call = Call {
        examiner: &StandIn,
        catalogue: &CATALOGUE,
        folders: &ReportFolders::prepare(&class.plan.out)?,
        interrupt: &INTERRUPT,
        progress: ProgressMode::None,
        places: Vec::new(),
        start: Instant::now(),
    };
    call.grade(class)
}

/// The library of the `version`th upload, which passes so many tests.
pub(crate) fn library(passes: usize, version: usize) -> String {
    format!("pub const VERSION: u32 = {version};\n{}", "// passes\n".repeat(passes))
}

struct StandIn;

impl Examiner for StandIn {
    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        Ok(Vec::new())
    }

    fn start(&self, _: &Source, _: &TestPlan) -> Result<()> {
        Ok(())
    }

    fn prove(&self, _: &ClassPlan, _: &Catalogue) -> Result<()> {
        Ok(())
    }

    fn grade(
        &self,
        source: &Source,
        plan: &TestPlan,
        _: GradeOptions<'_>,
        _: PathBuf,
        _: Turn<'_>,
    ) -> Result<Report> {
        let library = fs::read_to_string(source.path().join("src/lib.rs")).expect("a library");
        let mut aggregate = Aggregate::new(CATALOGUE.suites.clone(), 1);
        for (at, test) in CATALOGUE.suites[0].tests.iter().enumerate() {
            let fails = at >= library.matches("// passes").count();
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
            tool: about::tool(),
            seed: plan.seed,
            clock: plan.world.clock,
            policy: plan.world.policy,
            submission: reports::SubmissionInfo { name: "raft".to_owned(), path: None },
            started: jiff::Timestamp::UNIX_EPOCH,
            logs: None,
            sandbox: None,
            notes: Vec::new(),
            subjects: Vec::new(),
        };
        Ok(aggregate.report(&session, Duration::ZERO, false))
    }
}
