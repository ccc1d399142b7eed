//! Lists every hand-in of a row, with the reason why it is or is not graded.

use std::collections::BTreeSet;

use class_late_work::time;
use jiff::Timestamp;
use reports::class::ListedHandIn;

use super::candidate::Candidate;
use super::explanation_options;
use super::outcome::{evaluate, rounded};
use super::row::RowContext;
use super::teams::Relation;
use crate::grade::{Counted, Grade, Rule, other_report};
use crate::hand_in::{HandIn, Kind, Source, Work, WorkKind};
use crate::history::{local, short};
use crate::penalty::{Deadline, When};

/// Lists everything that the student of `row` handed in, oldest first. Each entry explains why it
/// is or is not used for the student's `grade`.
pub(super) fn list(row: &RowContext<'_>, grade: &Grade) -> Vec<ListedHandIn> {
    let deadline = evaluate(row, &[]).deadline;
    let explainer = Explainer { row, deadline, counted: grade.counted.as_deref() };
    let hand_ins = explainer.hand_ins_to_list();
    hand_ins.iter().map(|candidate| explainer.entry(candidate, hand_ins.len())).collect()
}

struct Explainer<'r, 'a> {
    row: &'r RowContext<'a>,
    deadline: Deadline<'r>,
    counted: Option<&'r Counted>,
}

impl<'r, 'a> Explainer<'r, 'a> {
    /// Returns the graded work if it comes from `candidate`.
    fn counted_from(&self, candidate: &Candidate<'_>) -> Option<&'r Counted> {
        self.counted.filter(|counted| candidate.has_id(&counted.hand_in))
    }

    /// Returns the student's distinct hand-ins with their submission times, oldest first. Copies
    /// that the course staff repaired come last.
    fn hand_ins_to_list(&self) -> Vec<Candidate<'a>> {
        let mut recorded = Vec::new();
        for account in self.row.student.all_accounts() {
            recorded.extend(self.row.recorded_hand_ins(account));
        }
        let mut listed = recorded.clone();
        listed.retain(|candidate| self.is_worth_listing(candidate, &recorded));
        // Data saved by an earlier release of the grader may contain two entries for one commit:
        // the entry that was graded, and a newly read entry. Keep the graded entry if there is one,
        // and otherwise the entry from the current download.
        listed.sort_by_key(|candidate| {
            (self.counted_from(candidate).is_none(), !candidate.hand_in.is_present)
        });
        let mut seen_commits = BTreeSet::new();
        listed.retain(|candidate| {
            candidate.kind() != Kind::Commit
                || seen_commits.insert((candidate.account, candidate.commit(), candidate.digest()))
        });
        for candidate in &mut listed {
            if let Some(counted) = self.counted_from(candidate) {
                candidate.when = counted.when;
            } else if let Some(time) = candidate.hand_in.stated_time {
                candidate.when = When::At(time);
            }
        }
        listed.sort_by_key(|candidate| (candidate.kind() == Kind::Repair, candidate.recency()));
        listed
    }

    /// Returns whether to show `candidate` in the list. The graded hand-in is always shown.
    /// Otherwise, these are hidden:
    ///
    /// - old work of another team
    /// - a copy that the course staff repaired and later deleted
    /// - a Git working tree that was never tested or has the same files as a commit, unless there
    ///   are no commits to show
    fn is_worth_listing(&self, candidate: &Candidate<'_>, all: &[Candidate<'_>]) -> bool {
        if self.counted_from(candidate).is_some() {
            return true;
        }
        if self.row.relation(candidate) == Relation::Foreign {
            return false;
        }
        let digest = candidate.digest();
        match candidate.kind() {
            Kind::WorkingTree if all.iter().any(|other| other.kind() == Kind::Commit) => {
                let is_committed =
                    all.iter().any(|other| other.commit().is_some() && other.digest() == digest);
                self.row.result(digest).is_some() && !is_committed
            }
            Kind::Repair => candidate.hand_in.is_present,
            _ => true,
        }
    }

    /// Creates the entry for `candidate` in a list of `count` hand-ins.
    fn entry(&self, candidate: &Candidate<'_>, count: usize) -> ListedHandIn {
        let Some(counted) = self.counted_from(candidate) else {
            return self.describe(candidate, candidate.hand_in.work(), self.why_not(candidate));
        };
        let reason = match count {
            // Do not call a commit the only submission, because the repository may have other
            // commits that are not listed.
            1 if !counted.is_chosen && candidate.kind() != Kind::Commit => {
                "this is the student's only submission"
            }
            _ => why_counted(counted.rule),
        };
        let mut entry = self.describe(candidate, &counted.work, reason);
        entry.counts = true;
        entry.report = Some("report".to_owned());
        entry
    }

    fn describe(&self, candidate: &Candidate<'_>, work: &Work, reason: &str) -> ListedHandIn {
        let deadline = self.deadline;
        let mut entry = ListedHandIn::new(&self.label(candidate), reason);
        let is_graded = self.counted_from(candidate).is_some();
        entry.options = explanation_options::list(self.row, candidate, is_graded);
        entry.time = self.describe_time(candidate);
        entry.days_late = deadline.days_late(candidate.when);
        if let Some(earned) = self.row.earned(&work.digest) {
            entry.earned = Some(earned.points);
            entry.points = Some(rounded(earned.points * (1.0 - deadline.cost(candidate.when).off)));
            entry.report = Some(other_report(&work.digest));
        }
        entry
    }

    fn label(&self, candidate: &Candidate<'_>) -> String {
        let commit = candidate.commit().map_or("", short);
        let mut label = match &candidate.hand_in.source {
            Source::Upload { name, .. } => format!("upload {name}"),
            Source::Commit { branch: None, .. } => format!("commit {commit}"),
            Source::Commit { branch: Some(name), .. } => {
                format!("commit {commit} on {}", local(name))
            }
            Source::WorkingTree => "the repository's working tree".to_owned(),
            Source::Repair { name, .. } => format!("repair {name}"),
        };
        let history = self.row.ledger.history(candidate.account);
        let is_in_clone = history
            .zip(candidate.commit())
            .is_some_and(|(history, id)| history.position(id).is_some());
        if !candidate.hand_in.is_present && !is_in_clone {
            label += " (missing from the latest download)";
        }
        label
    }

    fn describe_time(&self, candidate: &Candidate<'_>) -> Option<String> {
        let zone = &self.row.policy.zone;
        let shown = |time: Timestamp| time::shown(&time.to_zoned_datetime(zone.clone()));
        match (candidate.when, candidate.hand_in.handed_in.time) {
            (When::At(time), Some(own)) if own != time => {
                Some(format!("{}, but treated as submitted at {}", shown(own), shown(time)))
            }
            (When::At(time), _) => Some(shown(time)),
            (When::MarkedLate, _) => Some("marked as late by the course platform".to_owned()),
            _ => None,
        }
    }

    fn is_of_other_team(&self, candidate: &Candidate<'_>, graded: &HandIn) -> bool {
        let teams = candidate.hand_in.team.as_ref().zip(graded.team.as_ref());
        teams.is_some_and(|(team, graded_team)| team.group != graded_team.group)
            || matches!(self.row.relation(candidate), Relation::BroughtByPartner | Relation::Joined)
    }

    /// Returns a clause that explains why `candidate` is not graded.
    fn why_not(&self, candidate: &Candidate<'_>) -> &'static str {
        let ledger = self.row.ledger;
        if ledger.ignore_order(candidate.account, candidate.hand_in).is_some() {
            return "you excluded this submission with `--ignore`";
        }
        if ledger.ignores_downloads_of(candidate.hand_in) {
            return "this submission comes from a download that you excluded with `--ignore`";
        }
        let graded = self.counted.and_then(|counted| self.row.ledger.hand_in(&counted.hand_in));
        let Some((counted, graded)) = self.counted.zip(graded) else {
            return "no submission of this student has been graded yet";
        };
        let work = candidate.hand_in.work();
        let deadline = self.deadline;
        let cost = deadline.cost(candidate.when);
        let are_commits = candidate.kind() == Kind::Commit && graded.kind() == Kind::Commit;
        // Of several commits with the same penalty, only the last one is tested.
        let was_compared = counted.rule == Rule::Best
            && (candidate.kind() != Kind::Commit || cost != deadline.cost(counted.when));
        let is_earlier = counted.rule == Rule::Latest
            || candidate.recency() < Candidate::new("", "", graded).recency();
        if graded.kind() == Kind::Repair && graded.subject() == work.digest {
            "the staff's repaired copy of this submission is graded instead"
        } else if counted.is_chosen {
            "you chose another submission with `--use`"
        } else if self.is_of_other_team(candidate, graded) {
            "this submission belongs to a different team than the graded submission"
        } else if counted.rule == Rule::CurrentDownload && !candidate.hand_in.is_present {
            "the submission in the latest download is graded instead"
        } else if work.kind == WorkKind::Starter {
            "this submission is the unchanged starter code"
        } else if !work.is_package() {
            "this submission contains no code that can be tested"
        } else if work.digest == counted.work.digest {
            "another submission with identical files is graded instead"
        } else if !cost.is_accepted() {
            "this submission is too late to get any points"
        } else if candidate.kind() == Kind::Repair {
            "this repaired copy is not based on the submission that is graded"
        } else if graded.kind() == Kind::Repair {
            "a copy that the course staff repaired is graded instead"
        } else if candidate.kind() == Kind::WorkingTree {
            "only committed work is graded"
        } else if are_commits && candidate.hand_in.branch() != graded.branch() {
            "a different branch is graded instead"
        } else if is_earlier && !was_compared {
            "a later submission is graded instead"
        } else {
            "this submission does not get more points than the graded submission"
        }
    }
}

/// Returns a clause that explains why a hand-in is graded.
fn why_counted(rule: Rule) -> &'static str {
    match rule {
        Rule::Latest => "this is the latest submission that can get points",
        Rule::Best => "this submission gets the most points",
        Rule::OnlyLateWork => "the student submitted no solution early enough to get points",
        Rule::NoSolution => "none of the student's submissions contains a solution",
        Rule::Repair => "this is the copy that the course staff repaired",
        Rule::CurrentDownload => {
            "the latest download contains this submission instead of a later one"
        }
        Rule::Ruling => "you chose this submission with `--use`",
        Rule::Pinned => "a different version of `grader` selected this submission",
    }
}
