//! How fast labs in Go are built and graded, and whether seeds fix their runs: a small course of
//! our own, or a lab that was named.

use std::collections::BTreeMap;

use reports::model::Totals;

use super::{COUNT, Figures, Runs, figures, graded};
use crate::build::{self, Harness};
use crate::exit::Result;
use crate::plan::Base;
use crate::plan::jobs::Jobs;
use crate::plan::submission::{GoPackage, Source};
use crate::session::event::{Event, Reporter};
use crate::signals::Interrupt;
use crate::terminal;

/// The course, in a clone of the toolkit: a folder of the package `grader`.
const COURSE: &str = "tests/fixtures/go";
/// The course's labs, each with the key of its speed-up. The first one is measured in detail.
const LABS: [(&str, &str); 4] = [
    ("raft", "go_raft_speedup"),
    ("gossip", "go_daemons_speedup"),
    ("kv", "go_kv_speedup"),
    ("mr", "go_mr_speedup"),
];
/// The suite that has a figure of its own, in a lab that has it.
const LONG_SUITE: &str = "4b";
/// Submissions that are built to see how long it takes.
const BUILT: usize = 3;
/// Wall seconds that the runs for one figure may take, unless one run of each test takes longer.
const BUDGET_S: f64 = 2.0;

/// Measures our own course; nothing where that or Go is missing.
pub(super) fn measure_own(base: &Base, interrupt: &Interrupt) -> Result<Figures> {
    let toolkit = base.toolkit()?;
    let course = toolkit.package("grader").join(COURSE);
    let (mut figures, mut same) = (Figures::new(), Vec::new());
    if !course.is_dir() {
        return Ok(figures);
    }
    if let Err(stop) = base.go(false, interrupt, false) {
        terminal::warn(&format!("labs in Go are not measured: {}", stop.message));
        return Ok(figures);
    }
    for (folder, key) in LABS {
        let source = Source::find(Some(&course.join(folder)), toolkit.root(), &toolkit)?;
        let lab = Lab::build(&source, base, interrupt)?;
        if let Some(package) = source.go().filter(|_| figures.is_empty()) {
            figures = lab.details(package)?;
        }
        let whole = lab.whole()?;
        figures.insert(key.to_owned(), whole.speedup());
        same.extend(whole.same);
    }
    figures.insert("go_same_hash_percent".to_owned(), percent(&same));
    Ok(figures)
}

/// Measures `package`, which is `source`.
pub(super) fn measure(
    package: &GoPackage,
    source: &Source,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Figures> {
    let lab = Lab::build(source, base, interrupt)?;
    let whole = lab.whole()?;
    let mut all =
        figures([("go_speedup", whole.speedup()), ("go_same_hash_percent", percent(&whole.same))]);
    all.extend(lab.details(package)?);
    Ok(all)
}

fn percent(same: &[bool]) -> f64 {
    100.0 * same.iter().filter(|&&is_same| is_same).count() as f64 / same.len() as f64
}

/// A lab that is built.
struct Lab<'a> {
    harness: Harness,
    source: &'a Source,
    base: &'a Base,
    interrupt: &'a Interrupt,
}

/// Many runs of some tests.
struct Sample {
    totals: Totals,
    /// For each test, whether two runs with one seed had a trace hash, and the same one.
    same: Vec<bool>,
}

impl Sample {
    fn speedup(&self) -> f64 {
        self.totals.virtual_s / self.totals.wall_s
    }
}

impl<'a> Lab<'a> {
    fn build(source: &'a Source, base: &'a Base, interrupt: &'a Interrupt) -> Result<Self> {
        Ok(Self { harness: build::harness(source, base, interrupt)?, source, base, interrupt })
    }

    /// Runs all tests, two at a time, so that machines can be compared.
    fn whole(&self) -> Result<Sample> {
        let sample = self.sample(None, Jobs::Given(2))?;
        let Totals { runs, failed_runs, errors, .. } = sample.totals;
        if failed_runs + errors > 0 {
            let (lab, bad) = (&self.harness.catalogue.submission, failed_runs + errors);
            terminal::warn(&format!(
                "{bad} of {} runs of {lab} did not pass, which distorts its figures; \
                 `grader run` says why",
                runs + errors
            ));
        }
        Ok(sample)
    }

    /// The time to build a package, in a whole course the first, and the figures of single suites.
    fn details(&self, package: &GoPackage) -> Result<Figures> {
        let package = package.labs.first().unwrap_or(package);
        let builder = self.base.go(package.race, self.interrupt, false)?;
        let seconds = (0..BUILT).map(|number| builder.build_s(package, number));
        let mut seconds = seconds.collect::<Result<Vec<f64>>>()?;
        seconds.sort_by(f64::total_cmp);
        let suites = &self.harness.catalogue.suites;
        let first = self.sample(suites.first().map(|suite| &*suite.id), Jobs::new(None)?)?.totals;
        let mut figures = figures([
            ("go_runs_per_s", first.runs as f64 / first.wall_s),
            ("go_build_s", seconds[BUILT / 2]),
        ]);
        if suites.iter().any(|suite| suite.id == LONG_SUITE) {
            let long = self.sample(Some(LONG_SUITE), Jobs::Given(1))?;
            figures.insert("go_4b_speedup".to_owned(), long.speedup());
        }
        Ok(figures)
    }

    /// Runs each test once, and then with the same seed as often as fits into the budget.
    fn sample(&self, suite: Option<&str>, jobs: Jobs) -> Result<Sample> {
        let run = |count| -> Result<(Totals, Hashes)> {
            let (runs, mut hashes) = (Runs { suite, count, jobs }, Hashes::default());
            let Self { harness, source, base, interrupt } = self;
            Ok((graded(runs, harness, source, base, interrupt, &mut hashes)?, hashes))
        };
        let (trial, Hashes(first)) = run(1)?;
        let (totals, Hashes(second)) = run(((BUDGET_S / trial.wall_s) as u64).clamp(1, COUNT))?;
        let is_same =
            |(test, hash): (_, &String)| !hash.is_empty() && second.get(test) == Some(hash);
        Ok(Sample { totals, same: first.iter().map(is_same).collect() })
    }
}

/// The trace hash of each test's first run; empty where that had none.
#[derive(Default)]
struct Hashes(BTreeMap<usize, String>);

impl Reporter for Hashes {
    fn see(&mut self, event: &Event<'_>) {
        if let Event::RunFinished { job, outcome, .. } = event
            && job.iteration == 0
        {
            let hash = outcome.record.as_ref().map(|record| record.trace_hash.clone());
            self.0.insert(job.test, hash.unwrap_or_default());
        }
    }
}
