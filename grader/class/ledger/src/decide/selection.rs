//! Selects one of a row's hand-ins, either the latest or the best.
//!
//! - If the same files were submitted twice, the earlier time applies.
//! - Work that is too late for any points is selected only if there is no other solution.
//! - The starter, or an upload without a package, is selected only if there is nothing else.

use std::cmp::Reverse;

use jiff::Timestamp;
use reports::units::plural;

use super::candidate::Candidate;
use super::reading::Read;
use super::scenario::{OrNeeds, Scenario};
use crate::grade::Rule;
use crate::hand_in::WorkKind;
use crate::history::short;
use crate::penalty::When;
use crate::policy::Counts;
use crate::questions::work::{self, TiedUpload};

/// The hand-in that was selected for the grade.
#[derive(Clone, Debug)]
pub(super) struct Selected<'a> {
    pub(super) candidate: Candidate<'a>,
    pub(super) read: Read<'a>,
    pub(super) rule: Rule,
    /// Whether the instructor chose this work with `--use`. For a copy that the instructor has
    /// repaired, whether the instructor chose the original.
    pub(super) is_chosen: bool,
    /// Notes about the selection, for the student's report.
    pub(super) notes: Vec<String>,
    /// Another version that is not tested yet, and could get more points. The selection is not
    /// final until that version is tested.
    pub(super) rival: Option<(Candidate<'a>, Read<'a>)>,
}

impl<'a> Selected<'a> {
    pub(super) fn new(candidate: Candidate<'a>, read: Read<'a>, rule: Rule) -> Self {
        Self { candidate, read, rule, is_chosen: false, notes: Vec::new(), rival: None }
    }
}

impl<'a> Scenario<'_, 'a> {
    /// Backdates each of `candidates` if the same files were submitted earlier with a lower late
    /// penalty. `sightings` contains the submissions to compare with.
    pub(super) fn take_earliest_times(
        &self,
        candidates: &mut [Candidate<'a>],
        sightings: &[Candidate<'a>],
    ) {
        for candidate in candidates.iter_mut().filter(|candidate| candidate.when != When::Never) {
            for sighting in sightings {
                if sighting.digest() == candidate.digest()
                    && sighting.when != When::Unknown
                    && self.cost(sighting.when) < self.cost(candidate.when)
                {
                    candidate.when = sighting.when;
                }
            }
        }
    }

    /// Sorts the `candidates` of a team so that the latest comes first. If it is unknown which
    /// member uploaded last, the instructor may be asked.
    pub(super) fn sort_latest_first(&mut self, candidates: &mut [Candidate<'a>]) {
        candidates.sort_by_key(|candidate| Reverse(candidate.recency()));
        if candidates.iter().all(|candidate| candidate.account == candidates[0].account) {
            return;
        }
        candidates.sort_by_key(|candidate| {
            let hand_in = candidate.hand_in;
            Reverse((hand_in.serial(), upload_time(candidate), hand_in.last_seen))
        });
        let mut tied = self.tied_for_latest(candidates);
        let [first, _, ..] = tied[..] else { return };
        // Sort by account, so that all partners get the same question.
        tied.sort_by_key(|index| candidates[*index].account);
        let mut uploads = Vec::new();
        for &index in &tied {
            let candidate = candidates[index];
            uploads.push(TiedUpload { account: candidate.account, digest: candidate.digest() });
        }
        let account = self.choose(work::latest_of_team(&uploads));
        if let Some(latest) = tied.into_iter().find(|index| candidates[*index].account == account) {
            candidates[first..=latest].rotate_right(1);
        }
    }

    /// Returns the indices of the uploads that could be the team's latest solution. The first index
    /// is the first of the sorted `candidates` that can get points. The others are uploads by
    /// partners that could be just as recent.
    fn tied_for_latest(&self, candidates: &[Candidate<'a>]) -> Vec<usize> {
        let mut tied: Vec<usize> = Vec::new();
        for (index, candidate) in candidates.iter().enumerate() {
            if candidate.is_solution()
                && self.cost(candidate.when).is_accepted()
                && tied.first().is_none_or(|first| is_tied(candidate, &candidates[*first]))
            {
                tied.push(index);
            }
        }
        tied
    }

    /// Selects one of `candidates`, which must be sorted with the latest first.
    pub(super) fn select(
        &mut self,
        mut candidates: Vec<Candidate<'a>>,
        counts: Counts,
    ) -> OrNeeds<Option<Selected<'a>>> {
        if counts == Counts::Best {
            candidates.sort_by(|a, b| self.cost(a.when).compare(self.cost(b.when)));
        }
        let (accepted, too_late): (Vec<_>, Vec<_>) =
            candidates.into_iter().partition(|candidate| self.cost(candidate.when).is_accepted());
        let mut without_solution = Vec::new();
        let mut solution = match counts {
            Counts::Latest => self.first_solution(accepted, Rule::Latest, &mut without_solution)?,
            Counts::Best => self.best_solution(accepted, &mut without_solution)?,
        };
        if solution.is_none() {
            solution = self.first_solution(too_late, Rule::OnlyLateWork, &mut without_solution)?;
        }
        let starter =
            without_solution.iter().position(|other| other.read.work.kind == WorkKind::Starter);
        Ok(solution.or_else(|| without_solution.into_iter().nth(starter.unwrap_or(0))))
    }

    /// Returns the first of `candidates` that contains a solution. Adds the candidates before it to
    /// `without_solution`.
    fn first_solution(
        &mut self,
        candidates: Vec<Candidate<'a>>,
        rule: Rule,
        without_solution: &mut Vec<Selected<'a>>,
    ) -> OrNeeds<Option<Selected<'a>>> {
        for candidate in candidates {
            let read = self.read(&candidate)?;
            if read.work.is_solution() {
                return Ok(Some(Selected::new(candidate, read, rule)));
            }
            without_solution.push(Selected::new(candidate, read, Rule::NoSolution));
        }
        Ok(None)
    }

    /// Returns the solution with the most points after the late penalty. `candidates` must be
    /// sorted with the lowest penalty first, so that later work is tested only if it could win.
    fn best_solution(
        &mut self,
        candidates: Vec<Candidate<'a>>,
        without_solution: &mut Vec<Selected<'a>>,
    ) -> OrNeeds<Option<Selected<'a>>> {
        let mut best: Option<Selected<'a>> = None;
        for candidate in candidates {
            if best.as_ref().is_some_and(|best| !self.could_beat(&candidate, best)) {
                break;
            }
            let read = self.read(&candidate)?;
            if !read.work.is_solution() {
                without_solution.push(Selected::new(candidate, read, Rule::NoSolution));
                continue;
            }
            let next = Selected::new(candidate, read, Rule::Best);
            let Some(leader) = &mut best else {
                best = Some(next);
                continue;
            };
            let Some(points) = self.points_after_penalty(&next) else {
                leader.rival = Some((candidate, read));
                break;
            };
            if Some(points) > self.points_after_penalty(leader) {
                *leader = next;
            } else if read.work.digest != leader.read.work.digest {
                leader.notes.extend(self.note_on_worse_commit(&candidate));
            }
        }
        Ok(best)
    }

    /// Returns whether `candidate` would get more points than `best` if it passed every test.
    /// Returns `false` while `best` is untested.
    fn could_beat(&self, candidate: &Candidate<'a>, best: &Selected<'a>) -> bool {
        let max_points = self.after_penalty(self.row.policy.full_score, candidate.when);
        self.points_after_penalty(best).is_some_and(|points| max_points > points)
    }

    /// Returns `None` if `selected` has not been tested.
    fn points_after_penalty(&self, selected: &Selected<'a>) -> Option<f64> {
        let earned = self.row.earned(&selected.read.work.digest)?.points;
        Some(self.after_penalty(earned, selected.candidate.when))
    }

    fn note_on_worse_commit(&self, candidate: &Candidate<'a>) -> Option<String> {
        let commit = short(candidate.commit()?);
        let adjective = if self.cost(candidate.when).is_late { "late" } else { "other" };
        Some(format!("the {adjective} commit {commit} would not get more points"))
    }

    /// Returns a note that explains which of several `uploads` was `selected`. `uploads` must be
    /// sorted with the latest first.
    pub(super) fn note_on_attempts(
        &self,
        uploads: &[Candidate<'a>],
        selected: &Candidate<'a>,
        counts: Counts,
    ) -> Option<String> {
        let latest = uploads.first()?;
        let is_latest = latest.digest() == selected.digest();
        let mut mentioned = uploads.to_vec();
        mentioned.retain(|upload| upload.hand_in.is_present || !is_latest);
        // A platform may list a team's upload once for each member.
        mentioned.dedup_by(|a, b| a.account != b.account && a.digest() == b.digest());
        let count = mentioned.len() as u64;
        if count < 2 {
            return None;
        }
        let graded = match counts {
            Counts::Best => "best",
            Counts::Latest if is_latest => "latest",
            Counts::Latest if self.cost(latest.when).is_accepted() => {
                "latest upload that contains a solution"
            }
            Counts::Latest => "latest upload that is early enough to get points",
        };
        let found = if uploads.iter().any(|upload| upload.account != selected.account) {
            format!("{} from the team", plural(count, "upload"))
        } else {
            plural(count, "attempt")
        };
        Some(format!("{found} were found, and the {graded} is graded"))
    }
}

/// Returns the upload time that the platform reports for `candidate`. Falls back to the time from
/// the student list or the table of exceptions.
fn upload_time(candidate: &Candidate<'_>) -> Option<Timestamp> {
    candidate.hand_in.handed_in.time.or(candidate.time())
}

/// Returns whether `other` is a partner's current upload that may be as recent as `latest`.
fn is_tied(other: &Candidate<'_>, latest: &Candidate<'_>) -> bool {
    let times = upload_time(other).zip(upload_time(latest));
    other.account != latest.account
        && other.hand_in.is_present
        && other.hand_in.serial() == latest.hand_in.serial()
        && times.is_none_or(|(other_time, latest_time)| other_time == latest_time)
}
