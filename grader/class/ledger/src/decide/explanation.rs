//! Every hand-in of a row, and why it counts or not.

use std::collections::BTreeSet;

use class_late_work::time;
use jiff::Timestamp;
use reports::class::ListedHandIn;

use super::outcome::rounded;
use super::scenario::{Candidate, RowContext};
use crate::grade::{Counted, Grade, Rule, other_report};
use crate::hand_in::{Source, Work, WorkKind};
use crate::history::{local, short};
use crate::penalty::When;

/// The hand-ins of `row`, which has this `grade`, the oldest first.
pub(super) fn list(row: &RowContext<'_>, grade: &Grade) -> Vec<ListedHandIn> {
    let counted = grade.counted.as_deref();
    let accounts = row.student.accounts.iter();
    let mut all: Vec<Candidate<'_>> =
        accounts.flat_map(|name| row.hand_ins(name, |_| true)).collect();
    let is_counted =
        |one: &Candidate<'_>| counted.is_some_and(|counted| counted.hand_in == one.id());
    // A working tree that is a commit's, and a withdrawn repair, are nothing of their own.
    let has_commits = all.iter().any(|one| matches!(one.hand_in.source, Source::Commit { .. }));
    let commits: Vec<&str> = all
        .iter()
        .filter(|one| one.hand_in.handed_in.commit.is_some())
        .map(Candidate::digest)
        .collect();
    all.retain(|one| match one.hand_in.source {
        _ if is_counted(one) => true,
        Source::WorkingTree if has_commits => {
            let is_asked = row.ledger.result(row.student, one.digest()).is_some();
            is_asked && !commits.contains(&one.digest())
        }
        Source::Repair { .. } => one.hand_in.is_present,
        _ => true,
    });
    // A class of an earlier version may have a commit twice: as it was graded, and as it is read.
    all.sort_by_key(|one| (!is_counted(one), !one.hand_in.is_present));
    let mut seen = BTreeSet::new();
    all.retain(|one| {
        !matches!(one.hand_in.source, Source::Commit { .. })
            || seen.insert((one.account, &one.hand_in.handed_in.commit, one.digest()))
    });
    for one in &mut all {
        one.when = match (counted, one.hand_in.stated_time) {
            (Some(counted), _) if is_counted(one) => counted.when,
            (_, Some(time)) => When::At(time),
            _ => one.when,
        };
    }
    all.sort_by_key(|one| (matches!(one.hand_in.source, Source::Repair { .. }), one.order()));
    let listed = |one: &Candidate<'_>| match counted.filter(|_| is_counted(one)) {
        Some(counted) => {
            let why = if all.len() == 1 {
                "this is the student's only submission"
            } else {
                why(counted.rule)
            };
            let mut listed = describe(row, one, &counted.work, why);
            listed.counts = true;
            listed.report = Some("report".to_owned());
            listed
        }
        None => describe(row, one, one.hand_in.work(), why_not(row, one, counted)),
    };
    all.iter().map(listed).collect()
}

fn describe(row: &RowContext<'_>, one: &Candidate<'_>, work: &Work, why: &str) -> ListedHandIn {
    let hand_in = one.hand_in;
    let commit = hand_in.handed_in.commit.as_deref().map_or("", short);
    let mut what = match &hand_in.source {
        Source::Upload { name, .. } => format!("upload {name}"),
        Source::Commit { branch: None, .. } => format!("commit {commit}"),
        Source::Commit { branch: Some(name), .. } => format!("commit {commit} on {}", local(name)),
        Source::WorkingTree => "the repository's working tree".to_owned(),
        Source::Repair { name, .. } => format!("repair {name}"),
    };
    let history = row.ledger.history(one.account);
    let is_in_clone = history.zip(hand_in.handed_in.commit.as_ref());
    let is_in_clone = is_in_clone.is_some_and(|(history, id)| history.position(id).is_some());
    if !hand_in.is_present && !is_in_clone {
        what += " (missing from the latest download)";
    }
    let deadline = row.deadline();
    let mut listed = ListedHandIn::new(&what, why);
    let shown = |at: Timestamp| time::shown(&at.to_zoned(row.policy.zone.clone()));
    let own_time = hand_in.handed_in.time.filter(|own| Some(*own) != one.time());
    listed.time = match one.when {
        When::At(at) => Some(match own_time {
            Some(own) => format!("{}, but treated as submitted at {}", shown(own), shown(at)),
            None => shown(at),
        }),
        When::MarkedLate => Some("marked as late by the course platform".to_owned()),
        _ => None,
    };
    listed.days_late = deadline.days_late(one.when);
    let result = row.ledger.result(row.student, &work.digest);
    listed.earned =
        result.map(|(_, result)| row.policy.scheme.score(&result.counts).rounded().points);
    listed.points =
        listed.earned.map(|earned| rounded(earned * (1.0 - deadline.cost(one.when).off)));
    listed.report = result.map(|_| other_report(&work.digest));
    listed
}

/// Returns a clause that explains why a hand-in counts.
fn why(rule: Rule) -> &'static str {
    match rule {
        Rule::Latest => "this is the latest submission that can get points",
        Rule::Best => "this submission gets the most points",
        Rule::OnlyLateWork => "the student submitted no solution early enough to get points",
        Rule::NoSolution => "none of the student's submissions contains a solution",
        Rule::Repair => "this is the copy that the course staff repaired",
        Rule::Pinned => "a different version of `grader` selected this submission",
    }
}

/// Why `one` does not count, as a clause.
fn why_not(row: &RowContext<'_>, one: &Candidate<'_>, counted: Option<&Counted>) -> &'static str {
    let counting = counted.and_then(|counted| row.ledger.hand_in(&counted.hand_in));
    let Some((counted, counting)) = counted.zip(counting) else {
        return "no submission of this student has been graded yet";
    };
    let work = one.hand_in.work();
    let is_last_of_its_day = !matches!(one.hand_in.source, Source::Commit { .. })
        || row.deadline().cost(one.when) != row.deadline().cost(counted.when);
    let is_outdone = counted.rule == Rule::Best && is_last_of_its_day;
    let is_earlier =
        counted.rule == Rule::Latest || one.order() < Candidate::new("", "", counting).order();
    match (&one.hand_in.source, &counting.source) {
        (_, Source::Repair { original, .. }) if *original == work.digest => {
            "the staff's repaired copy of this submission is graded instead"
        }
        _ if work.kind == WorkKind::Starter => "this submission is the unchanged starter code",
        _ if work.why_missing().is_some() => "this submission contains no code that can be tested",
        _ if work.digest == counted.work.digest => {
            "another submission with identical files is graded instead"
        }
        _ if !row.deadline().cost(one.when).is_accepted() => {
            "this submission is too late to get any points"
        }
        (Source::Repair { .. }, _) => {
            "this repaired copy is not based on the submission that is graded"
        }
        (_, Source::Repair { .. }) => "a copy that the course staff repaired is graded instead",
        (Source::WorkingTree, _) => "only committed work is graded",
        (Source::Commit { branch, .. }, Source::Commit { branch: other, .. })
            if branch != other =>
        {
            "a different branch is graded instead"
        }
        _ if is_outdone => "this submission does not get more points than the graded submission",
        _ if is_earlier => "a later submission is graded instead",
        _ => "this submission does not get more points than the graded submission",
    }
}
