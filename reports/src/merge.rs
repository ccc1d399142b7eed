//! From the parts of a session to its report, the same that one machine would have written.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{self, Scope};
use std::time::Duration;

use jiff::Timestamp;
use protocol::SuiteKind;

use crate::model::{ComparedRun, Report, Seed, TestReport};
use crate::origins::Origins;
use crate::part::{End, Line, Part, PartError, Plan, RunTimeline};
use crate::remarks::{Note, Subject};
use crate::shard::Shard;
use crate::tally::{Aggregate, Session};
use crate::terms::{self, Terms};

/// Parts of one session.
#[derive(Debug)]
pub struct Parts {
    plan: Plan,
    files: Vec<Part>,
    origins: Origins<Shard>,
}

/// The report on a session that was made in parts.
#[derive(Clone, Debug, PartialEq)]
pub struct Merged {
    /// The report.
    pub report: Report,
    /// Shards that were stopped from outside before they were done.
    pub unfinished: Vec<Shard>,
}

impl Parts {
    /// The parts in these files, the first of which is `first`.
    ///
    /// # Errors
    /// When one is no part, or two are of different sessions, or of the same shard.
    pub fn open(first: &Path, others: &[PathBuf]) -> Result<Self, PartError> {
        let (first, plan_line) = Part::open(first)?;
        let plan = first.plan(&plan_line)?;
        let expected = session_terms(&first.session);
        let mut origins = Origins::default();
        origins.add_shard(first.shard, &first.path)?;
        let mut parts = vec![first];
        for path in others {
            let (part, other_line) = Part::open(path)?;
            terms::check(path, &session_terms(&part.session), &expected)?;
            if other_line != plan_line {
                let other = part.plan(&other_line)?;
                terms::check(path, &plan_terms(&other), &plan_terms(&plan))?;
                if other != plan {
                    return Err(PartError::mismatch(path, "its tests or limits differ"));
                }
            }
            origins.add_shard(part.shard, path)?;
            parts.push(part);
        }
        Ok(Self { plan, files: parts, origins })
    }

    /// The runs of all shards together.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// The shards that no part is of.
    pub fn missing(&self) -> Vec<Shard> {
        self.origins.missing()
    }

    /// Reads all runs, of several parts at once.
    ///
    /// # Errors
    /// When a part is damaged: it cannot be read, or has a run that is not in the plan, belongs to
    /// another shard, or was there before.
    pub fn merge(self) -> Result<Merged, PartError> {
        let is_missing = !self.missing().is_empty();
        let Self { plan, files: parts, .. } = self;
        let planned = Planned::new(&plan);
        let mut aggregate = Aggregate::new(plan.suites, plan.count);
        let (mut ends, mut unfinished) = (Vec::new(), Vec::new());
        thread::scope(|scope| {
            let readers = planned.start_reading(&parts, scope);
            for (part, lines) in parts.iter().zip(readers.iter().cycle()) {
                match add(&mut aggregate, lines)? {
                    Some(mut end) => {
                        if end.interrupted {
                            let note = format!("shard {} ended early", part.shard);
                            end.subjects.push(Note::new(&note, Subject::Session));
                            end.notes.push(note);
                        }
                        planned.add_scenarios(std::mem::take(&mut end.planned), &mut aggregate);
                        ends.push((part.session.started, end));
                    }
                    None => unfinished.push(part.shard),
                }
            }
            Ok(())
        })?;
        let sessions: Vec<Session> = parts.into_iter().map(|part| part.session).collect();
        let interrupted =
            is_missing || !unfinished.is_empty() || ends.iter().any(|(_, end)| end.interrupted);
        let about = about(&sessions, &ends);
        let mut report = aggregate.report(&about, wall(&about, &ends), interrupted);
        let given_up: BTreeSet<&String> = ends.iter().flat_map(|(_, end)| &end.given_up).collect();
        let mut timelines: BTreeMap<&str, Vec<&RunTimeline>> = BTreeMap::new();
        for timeline in ends.iter().flat_map(|(_, end)| &end.timelines) {
            timelines.entry(&timeline.test).or_default().push(timeline);
        }
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.given_up = given_up.contains(&test.id);
            let disturbed = ends.iter().filter_map(|(_, end)| end.disturbed.get(&test.id));
            test.disturbed_runs = disturbed.fold(0, |sum, runs| sum.saturating_add(*runs));
            if let Some(timelines) = timelines.get(&*test.id) {
                add_timelines(test, timelines);
            }
        }
        Ok(Merged { report, unfinished })
    }
}

fn session_terms(session: &Session) -> Terms {
    terms::from([
        ("the seed", session.seed.to_string()),
        ("the clock", session.clock.to_string()),
        ("the scheduling policy", session.policy.to_string()),
        // Without the commit, which not every build knows. The plan has a hash of the toolkit.
        ("the grader's version", session.tool.version.clone()),
        ("the submission", session.submission.name.clone()),
    ])
}

fn plan_terms(plan: &Plan) -> Terms {
    let mut terms = plan.made_with.clone();
    terms.insert("the number of runs".to_owned(), plan.count.to_string());
    terms
}

/// A line of a part, or nothing behind the last if the part has no end.
type Read = Result<Option<Line>, PartError>;

/// Lines of a part that wait to be counted.
const WAITING: usize = 1000;

/// The runs that are in a plan.
struct Planned {
    count: u64,
    /// The kind of each test's suite, for one that is run its place among those that are, and a
    /// number of its own.
    tests: BTreeMap<String, (SuiteKind, usize, usize)>,
}

impl Planned {
    fn new(plan: &Plan) -> Self {
        let mut place = 0;
        let mut tests = BTreeMap::new();
        for suite in &plan.suites {
            let is_run = suite.implemented && suite.kind == SuiteKind::Runs;
            for test in &suite.tests {
                tests.insert(test.id.clone(), (suite.kind, place, tests.len()));
                place += usize::from(is_run);
            }
        }
        Self { count: plan.count, tests }
    }

    /// Reads the parts in threads, for parsing takes longer than counting. The first part is read
    /// by the first reader, the second by the second, and so on in turn.
    fn start_reading<'scope>(
        &'scope self,
        parts: &'scope [Part],
        scope: &'scope Scope<'scope, '_>,
    ) -> Vec<Receiver<Read>> {
        let readers = thread::available_parallelism().map_or(1, NonZero::get).min(parts.len());
        let start = |first: usize| {
            let (lines, read) = sync_channel(WAITING);
            let mut own = parts.iter().skip(first).step_by(readers);
            // It ends early if nobody listens any more, since another part is damaged.
            scope.spawn(move || own.try_for_each(|part| self.read(part, &lines)));
            read
        };
        (0..readers).map(start).collect()
    }

    /// Sends the lines of `part` that can be right; none where nobody listens any more.
    fn read(&self, part: &Part, to: &SyncSender<Read>) -> Option<()> {
        let mut lines = match part.lines() {
            Ok(lines) => lines,
            Err(error) => return to.send(Err(error)).ok(),
        };
        let mut seen = BTreeSet::new();
        let lacks = |seen: &BTreeSet<(usize, u64)>, end: &End| {
            let runs = |test| seen.range((test, 0)..=(test, u64::MAX)).count() as u64;
            let mut planned = end.planned.iter().filter(|(test, _)| !end.given_up.contains(test));
            planned.find_map(|(test, planned)| match self.tests.get(test) {
                Some((SuiteKind::Runs, _, number)) if runs(*number) < *planned => {
                    Some(format!("has {} of the {planned} runs of `{test}`", runs(*number)))
                }
                _ => None,
            })
        };
        loop {
            let line = lines.read().and_then(|line| match &line {
                Some(Line::Run(run)) => {
                    let wrong = self.mistake(part.shard, &run.test, Some(run.iteration), &mut seen);
                    wrong.map_or(Ok(line), |why| Err(lines.damaged(&why)))
                }
                Some(Line::Check(check)) => {
                    let wrong = self.mistake(part.shard, &check.test, None, &mut seen);
                    wrong.map_or(Ok(line), |why| Err(lines.damaged(&why)))
                }
                Some(Line::End(end)) if !end.interrupted => match lacks(&seen, end) {
                    Some(why) => Err(part.error(&format!("is damaged: it {why}"))),
                    None => Ok(line),
                },
                Some(Line::End(_)) | None => Ok(line),
            });
            let is_last = !matches!(line, Ok(Some(Line::Run(_) | Line::Check(_))));
            to.send(line).ok()?;
            if is_last {
                return Some(());
            }
        }
    }

    /// Why a part of `shard` cannot have run `iteration` of `test`, or if there is no iteration, a
    /// look at the sources for it.
    fn mistake(
        &self,
        shard: Shard,
        test: &str,
        iteration: Option<u64>,
        seen: &mut BTreeSet<(usize, u64)>,
    ) -> Option<String> {
        let run = iteration.unwrap_or(0);
        let why = match self.tests.get(test) {
            None => "is not in the plan",
            Some((SuiteKind::Runs, place, _)) if !shard.has(*place, run) || run >= self.count => {
                "belongs to another shard"
            }
            Some((kind, ..)) if (*kind == SuiteKind::Reads) != iteration.is_none() => {
                "is of the wrong kind"
            }
            Some((kind, _, number))
                if !seen.insert((*number, run)) && *kind != SuiteKind::Explores =>
            {
                "was there before"
            }
            Some(_) => return None,
        };
        Some(format!("run {run} of `{test}` {why}"))
    }

    /// Takes over how many scenarios were to be explored: one shard explores for all.
    fn add_scenarios(&self, planned: BTreeMap<String, u64>, to: &mut Aggregate) {
        for (test, planned) in planned {
            if self.tests.get(&test).is_some_and(|(kind, ..)| *kind == SuiteKind::Explores) {
                to.plan(&test, planned);
            }
        }
    }
}

/// Counts the next part of a reader; returns its end, if it has one.
fn add(aggregate: &mut Aggregate, lines: &Receiver<Read>) -> Result<Option<End>, PartError> {
    loop {
        match lines.recv().expect("a reader ends behind its last part")? {
            Some(Line::Run(mut run)) => {
                // The log may have stayed on the machine that made the run.
                run.log = run.log.filter(|log| log.is_file());
                aggregate.add(&run);
            }
            Some(Line::Check(check)) => aggregate.record_check(check),
            Some(Line::End(end)) => return Ok(Some(end)),
            None => return Ok(None),
        }
    }
}

/// The session as a whole: from the earliest start, with each remark once, and with the weakest of
/// the sandboxes.
fn about(sessions: &[Session], ends: &[(Timestamp, End)]) -> Session {
    let mut notes: Vec<String> = Vec::new();
    let of_ends = ends.iter().flat_map(|(_, end)| &end.notes);
    for note in sessions.iter().flat_map(|session| &session.notes).chain(of_ends) {
        if !notes.contains(note) {
            notes.push(note.clone());
        }
    }
    let mut subjects: Vec<Note> = Vec::new();
    let of_ends = ends.iter().flat_map(|(_, end)| &end.subjects);
    for note in sessions.iter().flat_map(|session| &session.subjects).chain(of_ends) {
        if !subjects.contains(note) {
            subjects.push(note.clone());
        }
    }
    let sandboxes = || sessions.iter().filter_map(|session| session.sandbox.as_ref());
    let weakest =
        sandboxes().max_by_key(|sandbox| (sandbox.mode == "off", sandbox.missing().count()));
    let first = sessions.iter().min_by_key(|session| session.started).expect("there is a part");
    Session { sandbox: weakest.cloned(), logs: None, notes, subjects, ..first.clone() }
}

/// From the earliest start to the latest end.
fn wall(about: &Session, ends: &[(Timestamp, End)]) -> Duration {
    let after = ends.iter().map(|(started, end)| {
        let start = started.duration_since(about.started).as_secs_f64();
        Duration::try_from_secs_f64(start + end.wall_s).unwrap_or_default()
    });
    after.max().unwrap_or_default()
}

/// Names the timelines of the runs that `test` tells of, where they have come along.
fn add_timelines(test: &mut TestReport, timelines: &[&RunTimeline]) {
    // The earliest, whatever order the parts are in.
    let find = |passed: bool, mut seeds: &mut dyn Iterator<Item = Seed>| {
        (&mut seeds).find_map(|seed| {
            let mut runs = timelines.iter().filter(|run| run.passed == passed && run.seed == seed);
            let run = runs.find(|run| run.file.is_file())?;
            Some(ComparedRun { seed, timeline: Some(run.file.to_string_lossy().into_owned()) })
        })
    };
    for group in &mut test.failures {
        let mut seeds = group.seeds.iter().copied();
        let Some(run) = find(false, &mut seeds.by_ref().take(1)) else { continue };
        group.timeline = run.timeline;
        group.other_run = find(false, &mut seeds);
    }
    if test.failures.iter().any(|group| group.timeline.is_some()) {
        let passed = test.sampled_runs.iter().filter(|run| run.passed);
        test.passed_run = find(true, &mut passed.map(|run| run.seed));
    }
}
