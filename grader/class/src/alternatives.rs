//! Grades the work that other answers would let count, so that only questions remain whose answer
//! matters. See [`classroom::alternatives`].

use std::collections::BTreeMap;

use anstream::adapter::strip_str;
use classroom::alternatives::{Alternative, has_new_doubts, suppose};
use classroom::entry::reports_of;
use classroom::parallel;
use jiff::Timestamp;
use reports::class::{HandedIn, Status};
use reports::counts::SuiteCounts;
use reports::units::plural;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::Entry;
use super::grade::{Failed, SubmissionGrader};
use super::journal::Journal;
use super::review::{self, Review};
use crate::exit::{CLASS_UNFINISHED, Result};
use crate::terminal::{self, ProgressMode};
use crate::workers::{Message, Turn, WorkerPool};

/// Submissions that are graded for one row, besides its own.
const MAX_GRADED: usize = 10;

/// The results of one [`Alternative`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Tried {
    pub(crate) question: String,
    pub choice: String,
    /// One for each commit that would be tried, or else one. None if they would be too many.
    pub(crate) outcomes: Vec<Outcome>,
}

/// The result of one submission that does not count.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Outcome {
    pub time: Option<Timestamp>,
    pub(crate) is_late: Option<bool>,
    pub status: Status,
    pub counts: Vec<SuiteCounts>,
    /// Whether it may be worth more than its runs show.
    pub is_doubtful: bool,
    /// The submission's folder, and its report in the folder of the class's reports.
    pub path: String,
    pub report: String,
}

impl Tried {
    pub(crate) fn is_of(&self, alternative: &Alternative) -> bool {
        self.question == alternative.question && self.choice == alternative.choice
    }
}

impl Outcome {
    pub(crate) fn handed_in(&self) -> HandedIn {
        HandedIn { time: self.time, is_late: self.is_late, ..HandedIn::default() }
    }
}

/// One alternative that is to be graded.
struct Trial<'a> {
    /// Partners share it.
    entries: Vec<&'a Entry>,
    alternative: &'a Alternative,
    /// The submissions that its answer would have graded.
    versions: Vec<Entry>,
    /// Whether its answer would raise a new question about files.
    has_doubts: bool,
}

/// The alternatives of `entries` that `review` lacks, each with the partners who share it.
pub(crate) fn untried<'a>(
    entries: &[&'a Entry],
    review: &Review<'_>,
    journal: &Journal,
) -> Vec<(&'a Alternative, Vec<&'a Entry>)> {
    let (mut all, mut places) = (Vec::<(_, Vec<_>)>::new(), BTreeMap::new());
    for entry in entries.iter().filter(|_| journal.other_grader().is_none()) {
        for one in review.untried(entry, journal.get(&entry.id)).into_iter().take(MAX_GRADED) {
            let key = (&entry.path, &entry.digest, &one.question, &one.choice);
            let at = *places.entry(key).or_insert_with(|| {
                all.push((one, Vec::new()));
                all.len() - 1
            });
            all[at].1.push(*entry);
        }
    }
    all
}

/// Grades the `wanted` alternatives, and notes their results in `journal`. Returns an exit code if
/// one could not be graded.
pub(crate) fn grade_all(
    wanted: Vec<(&Alternative, Vec<&Entry>)>,
    grader: &SubmissionGrader<'_>,
    (workers, mode): (&WorkerPool<'_>, ProgressMode),
    journal: &mut Journal,
) -> Result<Option<u8>> {
    let trials = trials(wanted, grader, journal)?;
    let places =
        |(at, trial): (usize, &Trial<'_>)| (0..trial.versions.len()).map(move |it| (at, it));
    let jobs: Vec<(usize, usize)> = trials.iter().enumerate().flat_map(places).collect();
    for trial in trials.iter().filter(|trial| trial.versions.is_empty()) {
        note(trial, Vec::new(), journal)?;
    }
    if jobs.is_empty() {
        return Ok(None);
    }
    let shown = terminal::Progress::new(mode, Some(jobs.len() as u64), &terminal::counter("tried"));
    let many = plural(jobs.len() as u64, "other version");
    shown.line(&format!("grading {many} of students' work, to see which questions matter"));
    let (mut outcomes, mut trouble) = (vec![BTreeMap::new(); trials.len()], None);
    let grade = |(at, version): &(usize, usize), turn: Turn<'_>| {
        grade_one(&trials[*at], *version, grader, turn)
    };
    workers.each(&jobs, grade, |message| {
        let Message::Finished(&(at, version), outcome) = message else { return };
        let (trial, id) = (&trials[at], &trials[at].entries[0].id);
        let noted = (*outcome).and_then(|outcome| {
            let score = grader.plan.marking.scheme.score(&outcome.counts).rounded();
            let (choice, of) = (&trial.alternative.choice, grader.writer.of);
            shown.done(&format!("{id}, with {choice}: {} of {of} points", score.points));
            outcomes[at].insert(version, outcome);
            if outcomes[at].len() < trial.versions.len() {
                return Ok(());
            }
            note(trial, std::mem::take(&mut outcomes[at]).into_values().collect(), journal)
        });
        if let (Err(stop), None) = (noted, grader.interrupt.signal()) {
            shown.problem(&format!("not graded: other work of {id}: {}", stop.message));
            trouble = Some(CLASS_UNFINISHED);
        }
    });
    Ok(trouble)
}

/// Reads the submissions of each of `wanted`, as long as its row has fewer than [`MAX_GRADED`].
fn trials<'a>(
    wanted: Vec<(&'a Alternative, Vec<&'a Entry>)>,
    grader: &SubmissionGrader<'_>,
    journal: &Journal,
) -> Result<Vec<Trial<'a>>> {
    let supposed = parallel::map(&wanted, |(alternative, entries)| {
        suppose(entries[0], alternative, &grader.plan.intake, grader.writer.rules, &**journal)
    });
    let (mut trials, mut graded) = (Vec::new(), BTreeMap::new());
    for ((alternative, entries), supposed) in wanted.into_iter().zip(supposed) {
        let (entry, mut supposed) = (entries[0], supposed?);
        let has_doubts = has_new_doubts(&supposed, [entry].into_iter());
        let mut versions = std::mem::take(&mut supposed.later);
        versions.insert(0, supposed);
        let graded = graded.entry(&entry.id).or_insert_with(|| {
            let tried = journal.get(&entry.id).into_iter().flat_map(|done| &done.tried);
            tried.filter(|it| is_current(it, entry)).map(|it| it.outcomes.len()).sum::<usize>()
        });
        if *graded + versions.len() > MAX_GRADED {
            versions.clear();
        }
        *graded += versions.len();
        trials.push(Trial { entries, alternative, versions, has_doubts });
    }
    Ok(trials)
}

fn is_current(tried: &Tried, entry: &Entry) -> bool {
    entry.alternatives.all().iter().any(|alternative| tried.is_of(alternative))
}

/// Adds the `outcomes` of `trial` to the results of its entries.
fn note(trial: &Trial<'_>, outcomes: Vec<Outcome>, journal: &mut Journal) -> Result<()> {
    let Alternative { question, choice, .. } = trial.alternative.clone();
    let tried = Tried { question, choice, outcomes };
    for entry in &trial.entries {
        let Some(mut done) = journal.get(&entry.id).cloned() else { continue };
        done.tried.retain(|it| is_current(it, entry));
        done.tried.push(tried.clone());
        journal.add(done)?;
    }
    Ok(())
}

/// Grades one version of `trial`, and writes a report on it for the instructor.
fn grade_one(
    trial: &Trial<'_>,
    version: usize,
    grader: &SubmissionGrader<'_>,
    turn: Turn<'_>,
) -> Result<Outcome> {
    let (entry, Alternative { question, choice, .. }) =
        (&trial.versions[version], trial.alternative);
    let hash = xxh3_64(format!("{question} {choice} {version}").as_bytes());
    let name = format!("other-{:08x}", hash >> 32);
    let found = grader.run(entry, grader.writer.folders.logs(&entry.id).join(&name), turn)?;
    let (status, counts, has_doubts, found) = match &found {
        Ok(report) => {
            let status = if report.interrupted { Status::OutOfTime } else { Status::Graded };
            (
                status,
                SuiteCounts::of(report),
                !review::of_runs(entry, report).is_empty(),
                Ok(report),
            )
        }
        Err(Failed { status, why, details, .. }) => {
            let has_doubts = trial.alternative.may_be_incomplete
                || *status == Status::NoSubmission
                || grader.doubt_about_build(entry).is_some();
            (*status, Vec::new(), has_doubts, Err(format!("{why}\n{}", strip_str(details))))
        }
    };
    let file = grader.writer.write_other(entry, (&name, choice, status), found)?;
    Ok(Outcome {
        time: entry.handed_in.time,
        is_late: entry.handed_in.is_late,
        status,
        counts,
        is_doubtful: has_doubts || trial.has_doubts,
        path: entry.blank(0.0).path,
        report: format!("{}/{file}", reports_of(&entry.id)),
    })
}
