//! Merges the part files of a sharded session into one report. The report is the same as if a
//! single machine had executed all runs.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{self, Scope};
use std::time::Duration;

use jiff::Timestamp;
use protocol::SuiteKind;

use crate::model::{ComparedRun, Report, Seed, TestReport};
use crate::old_reports;
use crate::origins::Origins;
use crate::part::{End, Line, Part, PartError, Plan, RunTimeline};
use crate::remarks::{Note, Subject};
use crate::shard::Shard;
use crate::tally::{Aggregate, Session};
use crate::terms::{self, Terms};

/// The part files of one sharded session, opened and checked for compatibility.
#[derive(Debug)]
pub struct Parts {
    plan: Plan,
    files: Vec<Part>,
    origins: Origins<Shard>,
}

/// The result of merging the part files of a sharded session.
#[derive(Clone, Debug, PartialEq)]
pub struct Merged {
    /// The report of the whole session.
    pub report: Report,
    /// The shards whose part file has no `End` line, for example because the shard was killed.
    pub unfinished: Vec<Shard>,
}

impl Parts {
    /// Opens the part files `first` and `others`, and checks that they belong to the same session.
    ///
    /// # Errors
    /// Returns an error if a file cannot be read as a part file, or if two files belong to
    /// different sessions or contain the same shard.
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
                    return Err(PartError::mismatch(
                        path,
                        "this file and the first shard file have different tests or limits",
                    ));
                }
            }
            origins.add_shard(part.shard, path)?;
            parts.push(part);
        }
        Ok(Self { plan, files: parts, origins })
    }

    /// Returns the plan of the session, which covers the runs of all shards.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Returns the shards for which no part file was given.
    pub fn missing(&self) -> Vec<Shard> {
        self.origins.missing()
    }

    /// Reads the runs from all part files in parallel, and builds the report of the session.
    ///
    /// # Errors
    /// Returns an error if a part file cannot be read, or contains a run that is not in the plan,
    /// belongs to another shard or is a duplicate.
    pub fn merge(self) -> Result<Merged, PartError> {
        let is_missing = !self.missing().is_empty();
        let Self { plan, files: parts, .. } = self;
        let planned = PlannedRuns::new(&plan);
        let mut aggregate = Aggregate::new(plan.suites, plan.count);
        let (mut ends, mut unfinished) = (Vec::new(), Vec::new());
        thread::scope(|scope| {
            let readers = planned.start_reading(&parts, scope);
            for (part, lines) in parts.iter().zip(readers.iter().cycle()) {
                match aggregate_next_part(&mut aggregate, lines)? {
                    Some(mut end) => {
                        if end.interrupted {
                            let note = format!(
                                "shard {} stopped before all its runs were completed",
                                part.shard
                            );
                            end.notes.push(Note::new(&note, Subject::Session));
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
        let session = session_without_logs(&sessions, &ends);
        let mut report = aggregate.report(&session, total_wall_time(&session, &ends), interrupted);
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
        old_reports::upgrade_report(&mut report);
        Ok(Merged { report, unfinished })
    }
}

fn session_terms(session: &Session) -> Terms {
    terms::from([
        ("the seed", session.seed.to_string()),
        ("the clock", session.clock.to_string()),
        ("the scheduling policy", session.policy.to_string()),
        // Compare only the version, because not every build records its commit. The plan contains a
        // hash of the toolkit.
        ("the grader's version", session.tool.version.clone()),
        ("the submission", session.submission.name.clone()),
    ])
}

fn plan_terms(plan: &Plan) -> Terms {
    let mut terms = plan.made_with.clone();
    terms.insert("the number of runs".to_owned(), plan.count.to_string());
    terms.insert("the number of hidden tests".to_owned(), plan.hidden.len().to_string());
    terms
}

/// The result of reading one line of a part file. `Ok(None)` means that the file ended without an
/// `End` line.
type LineResult = Result<Option<Line>, PartError>;

/// Maximum number of parsed lines that a reader thread buffers for the aggregating thread.
const CHANNEL_CAPACITY: usize = 1000;

/// An index of the planned runs, which is used to validate the lines of part files.
struct PlannedRuns {
    count: u64,
    /// Maps each test ID to the kind of its suite, its position among the tests that are executed,
    /// and a unique index. The position is meaningful only for executed tests.
    tests: BTreeMap<String, (SuiteKind, usize, usize)>,
}

impl PlannedRuns {
    fn new(plan: &Plan) -> Self {
        let mut position = 0;
        let mut tests = BTreeMap::new();
        for suite in &plan.suites {
            let is_run = suite.implemented && suite.kind == SuiteKind::Runs;
            for test in &suite.tests {
                tests.insert(test.id.clone(), (suite.kind, position, tests.len()));
                position += usize::from(is_run);
            }
        }
        Self { count: plan.count, tests }
    }

    /// Spawns reader threads for the part files, because parsing is slower than aggregating.
    /// Returns the receiver of each thread. Files are assigned round-robin, so thread `i` reads
    /// file `i` first.
    fn start_reading<'scope>(
        &'scope self,
        parts: &'scope [Part],
        scope: &'scope Scope<'scope, '_>,
    ) -> Vec<Receiver<LineResult>> {
        let reader_count = thread::available_parallelism().map_or(1, NonZero::get).min(parts.len());
        let spawn_reader = |first: usize| {
            let (sender, receiver) = sync_channel(CHANNEL_CAPACITY);
            let mut assigned = parts.iter().skip(first).step_by(reader_count);
            // The thread exits early if the receiver is dropped, which happens when another part
            // file is damaged.
            scope.spawn(move || assigned.try_for_each(|part| self.send_lines(part, &sender)));
            receiver
        };
        (0..reader_count).map(spawn_reader).collect()
    }

    /// Reads and validates the lines of `part`, and sends each line or the first error to `sender`.
    /// Returns `None` if the receiver was dropped.
    fn send_lines(&self, part: &Part, sender: &SyncSender<LineResult>) -> Option<()> {
        let mut lines = match part.lines() {
            Ok(lines) => lines,
            Err(error) => return sender.send(Err(error)).ok(),
        };
        let mut seen = BTreeSet::new();
        let missing_runs = |seen: &BTreeSet<(usize, u64)>, end: &End| {
            let runs = |test| seen.range((test, 0)..=(test, u64::MAX)).count() as u64;
            let mut planned = end.planned.iter().filter(|(test, _)| !end.given_up.contains(test));
            planned.find_map(|(test, planned)| match self.tests.get(test) {
                Some((SuiteKind::Runs, _, number)) if runs(*number) < *planned => Some(format!(
                    "the file contains only {} of the {planned} planned runs of test `{test}`",
                    runs(*number)
                )),
                _ => None,
            })
        };
        loop {
            let line = lines.read().and_then(|line| match &line {
                Some(Line::Run(run)) => {
                    let problem = self.rejection_reason(
                        part.shard,
                        &run.test,
                        Some(run.iteration),
                        &mut seen,
                    );
                    problem.map_or(Ok(line), |reason| Err(lines.damaged(&reason)))
                }
                Some(Line::Check(check)) => {
                    let problem = self.rejection_reason(part.shard, &check.test, None, &mut seen);
                    problem.map_or(Ok(line), |reason| Err(lines.damaged(&reason)))
                }
                Some(Line::End(end)) if !end.interrupted => match missing_runs(&seen, end) {
                    Some(reason) => Err(part.error(&format!("is damaged: {reason}"))),
                    None => Ok(line),
                },
                Some(Line::End(_)) | None => Ok(line),
            });
            let is_last = !matches!(line, Ok(Some(Line::Run(_) | Line::Check(_))));
            sender.send(line).ok()?;
            if is_last {
                return Some(());
            }
        }
    }

    /// Checks that the part file of `shard` may contain run `iteration` of `test`, and adds the run
    /// to `seen`. `iteration` is `None` for a test that only reads the source code. Returns the
    /// reason for rejecting the run, or `None` if the run is valid.
    fn rejection_reason(
        &self,
        shard: Shard,
        test: &str,
        iteration: Option<u64>,
        seen: &mut BTreeSet<(usize, u64)>,
    ) -> Option<String> {
        let run = iteration.unwrap_or(0);
        let reason = match self.tests.get(test) {
            None => "belongs to a test that was not selected for this session",
            Some((SuiteKind::Runs, position, _))
                if !shard.has(*position, run) || run >= self.count =>
            {
                "does not belong to this shard"
            }
            Some((kind, ..)) if (*kind == SuiteKind::Reads) != iteration.is_none() => {
                "has the wrong kind of result (test run or source code check)"
            }
            Some((kind, _, number))
                if !seen.insert((*number, run)) && *kind != SuiteKind::Explores =>
            {
                "appears twice in the file"
            }
            Some(_) => return None,
        };
        Some(format!("run {run} of test `{test}` {reason}"))
    }

    /// Copies the planned number of scenarios of each exploration test into `aggregate`. A single
    /// shard runs the exploration for the whole session.
    fn add_scenarios(&self, planned: BTreeMap<String, u64>, aggregate: &mut Aggregate) {
        for (test, planned) in planned {
            if self.tests.get(&test).is_some_and(|(kind, ..)| *kind == SuiteKind::Explores) {
                aggregate.plan(&test, planned);
            }
        }
    }
}

/// Adds the lines of a reader thread's next part file to `aggregate`. Returns the file's `End`
/// line, or `None` if the file has no such line.
fn aggregate_next_part(
    aggregate: &mut Aggregate,
    lines: &Receiver<LineResult>,
) -> Result<Option<End>, PartError> {
    loop {
        match lines.recv().expect("a reader ends behind its last part")? {
            Some(Line::Run(mut run)) => {
                // Drop the log path if the file does not exist, because the log may still be on the
                // machine that executed the run.
                run.log = run.log.filter(|log| log.is_file());
                aggregate.record_sanitized(&run);
            }
            Some(Line::Check(check)) => aggregate.record_check(check),
            Some(Line::End(end)) => return Ok(Some(end)),
            None => return Ok(None),
        }
    }
}

/// Combines the session metadata of all shards. The result has the earliest start time, the
/// deduplicated notes and the weakest sandbox.
fn session_without_logs(sessions: &[Session], ends: &[(Timestamp, End)]) -> Session {
    let mut notes: Vec<Note> = Vec::new();
    let end_notes = ends.iter().flat_map(|(_, end)| &end.notes);
    for note in sessions.iter().flat_map(|session| &session.notes).chain(end_notes) {
        if !notes.contains(note) {
            notes.push(note.clone());
        }
    }
    let sandboxes = || sessions.iter().filter_map(|session| session.sandbox.as_ref());
    let weakest =
        sandboxes().max_by_key(|sandbox| (sandbox.mode == "off", sandbox.missing().count()));
    let first = sessions.iter().min_by_key(|session| session.started).expect("there is a part");
    Session { sandbox: weakest.cloned(), logs: None, notes, ..first.clone() }
}

/// Returns the wall-clock time from the earliest start to the latest end of any shard.
fn total_wall_time(session: &Session, ends: &[(Timestamp, End)]) -> Duration {
    let end_offsets = ends.iter().map(|(started, end)| {
        let start = started.duration_since(session.started).as_secs_f64();
        Duration::try_from_secs_f64(start + end.wall_s).unwrap_or_default()
    });
    end_offsets.max().unwrap_or_default()
}

/// Sets the timeline paths of the runs that `test` reports on, if the timeline files exist on this
/// machine.
fn add_timelines(test: &mut TestReport, timelines: &[&RunTimeline]) {
    // Search in the order of `seeds`, so that the earliest run is chosen regardless of the order of
    // the part files.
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
