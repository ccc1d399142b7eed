//! The hand-in that counts among those that may.
//!
//! - Files that were seen twice have the earlier time.
//! - Work that is too late for any points counts only if no other work does.
//! - The starter, or an upload without a package, counts only if there is nothing else.

use std::cmp::Reverse;

use reports::class::Topic;
use reports::units::plural;

use super::scenario::{Candidate, Read, Scenario};
use crate::doubt::{Doubt, Role};
use crate::grade::{Need, Rule};
use crate::hand_in::{Source, WorkKind};
use crate::history::short;
use crate::penalty::When;
use crate::policy::Counts;

/// The hand-in that counts.
#[derive(Clone, Debug)]
pub(super) struct Selected<'a> {
    pub(super) candidate: Candidate<'a>,
    pub(super) read: Read<'a>,
    pub(super) rule: Rule,
    /// Sentences on the choice.
    pub(super) notes: Vec<String>,
    /// The work that has to be run before it is certain that this counts.
    pub(super) rival: Option<(Candidate<'a>, Read<'a>)>,
}

impl<'a> Selected<'a> {
    pub(super) fn new(candidate: Candidate<'a>, read: Read<'a>, rule: Rule) -> Self {
        Self { candidate, read, rule, notes: Vec::new(), rival: None }
    }
}

impl<'a> Scenario<'_, 'a> {
    /// Gives each of `candidates` the earliest time at which any of `sightings` had its files.
    pub(super) fn take_earliest_times(
        &self,
        candidates: &mut [Candidate<'a>],
        sightings: &[Candidate<'a>],
    ) {
        for candidate in candidates.iter_mut().filter(|one| one.when != When::Never) {
            let digest = candidate.digest();
            let twins = sightings.iter().filter(|one| one.digest() == digest);
            for twin in twins.filter(|twin| twin.when != When::Unknown) {
                if self.cost(twin.when) < self.cost(candidate.when) {
                    candidate.when = twin.when;
                }
            }
        }
    }

    /// Sorts the `candidates` of a team so that the latest comes first.
    pub(super) fn sort_latest_first(&mut self, candidates: &mut [Candidate<'a>]) {
        candidates.sort_by_key(|one| Reverse(one.order()));
        if candidates.iter().all(|one| one.account == candidates[0].account) {
            return;
        }
        let serial = |one: &Candidate<'_>| match one.hand_in.source {
            Source::Upload { serial, .. } => serial,
            _ => 0,
        };
        let time = |one: &Candidate<'_>| one.hand_in.handed_in.time.or(one.time());
        candidates.sort_by_key(|one| Reverse((serial(one), time(one), one.hand_in.last_seen)));
        let may_count = |at: &usize| {
            let one = &candidates[*at];
            one.hand_in.work().is_solution() && self.cost(one.when).is_accepted()
        };
        let mut places = (0..candidates.len()).filter(may_count);
        let Some(first) = places.next() else { return };
        let top = &candidates[first];
        let is_tied = |at: &usize| {
            let other = &candidates[*at];
            other.account != top.account
                && other.hand_in.is_present
                && serial(other) == serial(top)
                && time(other).zip(time(top)).is_none_or(|(one, other)| one == other)
        };
        let mut tied: Vec<usize> = [first].into_iter().chain(places.filter(is_tied)).collect();
        if tied.len() == 1 {
            return;
        }
        // Partners must get the same question, whoever's account comes first.
        tied.sort_by_key(|at| candidates[*at].account);
        let facts: Vec<&str> = tied
            .iter()
            .flat_map(|at| [candidates[*at].account, candidates[*at].digest()])
            .collect();
        let text = "Several members of the team uploaded work, and `grader` cannot tell which \
                    upload is the latest. Which upload should be graded?";
        let mut doubt = Doubt::new(Topic::Upload, &facts, text);
        for at in &tied {
            let role = if *at == tied[0] { Role::Provisional } else { Role::IfDifferent };
            let account = candidates[*at].account;
            doubt = doubt.or(account, &format!("grade the upload from `{account}`"), role);
        }
        let chosen =
            self.choose(doubt.or_accept("keep grading the first upload listed above")).unwrap_or(0);
        candidates[first..=tied[chosen]].rotate_right(1);
    }

    /// The one of `candidates`, which are sorted with the latest first, that `counts`.
    pub(super) fn select(
        &mut self,
        mut candidates: Vec<Candidate<'a>>,
        counts: Counts,
    ) -> Result<Option<Selected<'a>>, Vec<Need>> {
        if counts == Counts::Best {
            let cost = |one: &Candidate<'_>| self.cost(one.when);
            candidates.sort_by(|a, b| cost(a).partial_cmp(&cost(b)).expect("costs are numbers"));
        }
        let is_accepted = |one: &Candidate<'_>| self.cost(one.when).is_accepted();
        let (accepted, too_late): (Vec<_>, Vec<_>) = candidates.into_iter().partition(is_accepted);

        let rule = match counts {
            Counts::Latest => Rule::Latest,
            Counts::Best => Rule::Best,
        };
        let mut others = Vec::new();
        let mut best: Option<Selected<'a>> = None;
        for candidate in accepted {
            if let Some(best) = &best
                && self.worth_at_most(&candidate) <= self.worth(best).unwrap_or(f64::INFINITY)
            {
                break;
            }
            let read = self.read(&candidate)?;
            let next = Selected::new(candidate, read, rule);
            match (&mut best, self.worth(&next)) {
                _ if !read.work.is_solution() => others.push(next),
                (None, _) if counts == Counts::Latest => return Ok(Some(next)),
                (None, _) => best = Some(next),
                (Some(best), None) => {
                    best.rival = Some((next.candidate, read));
                    break;
                }
                (Some(best), worth) if worth > self.worth(best) => *best = next,
                (Some(best), _) if read.work.digest == best.read.work.digest => {}
                (Some(best), _) => best.notes.extend(self.note_on_loser(&next.candidate)),
            }
        }
        if best.is_some() {
            return Ok(best);
        }
        for candidate in too_late {
            let read = self.read(&candidate)?;
            if read.work.is_solution() {
                return Ok(Some(Selected::new(candidate, read, Rule::OnlyLateWork)));
            }
            others.push(Selected::new(candidate, read, Rule::NoSolution));
        }
        let starter = others.iter().position(|one| one.read.work.kind == WorkKind::Starter);
        Ok(others.into_iter().nth(starter.unwrap_or(0)))
    }

    /// The points of `selected` after the penalty, if it has a result.
    fn worth(&self, selected: &Selected<'a>) -> Option<f64> {
        let (_, result) = self.row.ledger.result(self.row.student, &selected.read.work.digest)?;
        let earned = self.row.policy.scheme.score(&result.counts).rounded().points;
        Some(earned * (1.0 - self.cost(selected.candidate.when).off))
    }

    fn worth_at_most(&self, candidate: &Candidate<'a>) -> f64 {
        self.row.policy.full_score * (1.0 - self.cost(candidate.when).off)
    }

    fn note_on_loser(&self, loser: &Candidate<'a>) -> Option<String> {
        let commit = short(loser.hand_in.handed_in.commit.as_ref()?);
        let late = if self.cost(loser.when).is_late { "late" } else { "other" };
        Some(format!("the {late} commit {commit} would not get more points"))
    }

    /// The sentence that says which of several `uploads` is `selected`, the latest being first.
    pub(super) fn note_on_attempts(
        &self,
        uploads: &[Candidate<'a>],
        selected: &Candidate<'a>,
        counts: Counts,
    ) -> Option<String> {
        let is_latest = uploads.first()?.digest() == selected.digest();
        let is_shown = |one: &&Candidate<'_>| one.hand_in.is_present || !is_latest;
        // A platform may list a team's upload once for each member.
        let mut shown: Vec<_> = uploads.iter().filter(is_shown).collect();
        shown.dedup_by(|a, b| a.account != b.account && a.digest() == b.digest());
        let count = shown.len() as u64;
        let which = match counts {
            _ if count < 2 => return None,
            Counts::Best => "best",
            Counts::Latest if is_latest => "latest",
            Counts::Latest if self.cost(uploads[0].when).is_accepted() => {
                "latest upload that contains a solution"
            }
            Counts::Latest => "latest upload that is early enough to get points",
        };
        let is_team = uploads.iter().any(|one| one.account != selected.account);
        let all = plural(count, if is_team { "upload" } else { "attempt" });
        Some(format!(
            "{all}{} were found, and the {which} is graded",
            if is_team { " from the team" } else { "" }
        ))
    }
}
