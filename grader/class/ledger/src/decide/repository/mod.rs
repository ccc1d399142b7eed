//! The commits of a repository that may count.
//!
//! On one line of work, these are the last commit before the deadline and the last of each late
//! day. Without a deadline, or if a table says when the work came, the working tree counts.

mod dating;
mod frontier;
mod lines;
mod ruling;

use reports::class::Topic;

use super::scenario::{Candidate, Scenario};
use crate::doubt::{Doubt, Role};
use crate::grade::Need;
use crate::hand_in::Source;
use crate::history::{CLOCK_ERROR, History};
use crate::penalty::When;
use crate::stored_keys;
use lines::Repository;

/// The part that repositories add to the hand-ins of a team.
#[derive(Default)]
pub(super) struct Commits<'a> {
    /// The commits or the working tree that may count.
    pub(super) candidates: Vec<Candidate<'a>>,
    /// The commits on other lines, which show when files were seen first.
    pub(super) sightings: Vec<Candidate<'a>>,
    pub(super) notes: Vec<String>,
}

impl Commits<'_> {
    pub(super) fn append(&mut self, mut other: Self) {
        self.candidates.append(&mut other.candidates);
        self.sightings.append(&mut other.sightings);
        self.notes.append(&mut other.notes);
    }
}

impl<'a> Scenario<'_, 'a> {
    /// What may count of the repository in `account`, if it ever had one. `is_timed` says whether
    /// the times of its commits count.
    pub(super) fn commits_of(
        &mut self,
        account: &str,
        is_timed: bool,
    ) -> Result<Commits<'a>, Vec<Need>> {
        let row = self.row;
        let trees = row.hand_ins(account, |source| *source == Source::WorkingTree);
        let Some(files) = trees.max_by_key(Candidate::order) else { return Ok(Commits::default()) };
        let Some(history) = row.ledger.history(account) else {
            return Ok(self.without_clone(files, is_timed));
        };
        let Some(head) = history.head else { return Ok(self.without_commits(files, is_timed)) };
        let reading = &files.hand_in.readings[0];
        let path = &self.choose_work(reading).path;
        let inside = path.strip_prefix(&history.path).filter(|_| reading.works.len() > 1);
        let folder = inside.unwrap_or_default().trim_start_matches('/');
        let gone = row.hand_ins(
            account,
            |source| matches!(source, Source::Commit { folder: own, .. } if own == folder),
        );
        let is_gone = |one: &Candidate<'_>| {
            one.hand_in.handed_in.commit.as_ref().is_some_and(|id| history.position(id).is_none())
        };
        let mut gone: Vec<Candidate<'a>> = gone.filter(is_gone).collect();
        // Commits that are gone show what was there when, but only if their clocks were right.
        let latest = row.policy.now + CLOCK_ERROR;
        if gone.iter().any(|one| one.hand_in.handed_in.time.is_none_or(|time| time > latest)) {
            gone.clear();
        }
        let mut notes = Vec::new();
        let times = if is_timed {
            self.date_commits(files.account, history, &gone, &mut notes)
        } else {
            history.commits.iter().map(|commit| commit.time).collect()
        };
        let repository = Repository { history, head, folder, files, gone, times, is_timed };
        let mut commits = self.choose_line(&repository)?;
        commits.notes.extend(notes);
        self.doubt_partial_clone(&repository, &commits);
        Ok(commits)
    }

    /// What may count of a repository that today's download lacks, whose last files were `files`.
    fn without_clone(&self, files: Candidate<'a>, is_timed: bool) -> Commits<'a> {
        let commits =
            self.row.hand_ins(files.account, |source| matches!(source, Source::Commit { .. }));
        let is_current = |one: &Candidate<'_>| one.hand_in.last_eligible >= files.hand_in.last_seen;
        let (mut candidates, others): (Vec<_>, Vec<_>) =
            commits.filter(|_| is_timed).partition(is_current);
        let is_solution = |one: &Candidate<'_>| one.hand_in.work().is_solution();
        if !candidates.iter().any(is_solution) {
            candidates.extend(others.into_iter().filter(is_solution));
        }
        if candidates.is_empty() {
            candidates.push(files);
        }
        Commits { candidates, ..Commits::default() }
    }

    /// The `files` of a repository in which git finds no commit.
    fn without_commits(&mut self, mut files: Candidate<'a>, is_timed: bool) -> Commits<'a> {
        let mut notes = Vec::new();
        if is_timed {
            notes.push("the repository contains no readable commit".to_owned());
            let text = "The student's repository contains no readable commit, so the submission \
                        time is unknown. Should the files be graded as on time? If not, clone the \
                        repository again.";
            let doubt = Doubt::new(Topic::Commit, &[&self.row.id, "gap", files.digest()], text);
            let doubt = doubt
                .or_else(Role::IfDifferent)
                .or_accept("yes, grade the files without a late penalty");
            files.when = self.choose(doubt).map_or(When::DaysLate(0), |_| When::Never);
        }
        Commits { candidates: vec![files], notes, ..Commits::default() }
    }

    /// Raises a doubt if the clone may lack the work that should count in place of `commits`.
    fn doubt_partial_clone(&mut self, repository: &Repository<'a>, commits: &Commits<'a>) {
        let History { commits: all, is_shallow, is_single_branch, .. } = repository.history;
        let is_cut_late =
            |at: usize| all[at].parents.is_empty() && repository.cost(self, at).is_late;
        let has_solution = commits.candidates.iter().any(|one| one.hand_in.work().is_solution());
        let (fact, text) = if *is_shallow && (0..all.len()).any(is_cut_late) {
            let text = "The clone is shallow, so commits from before the deadline may be missing. \
                        Should only the available commits be graded? If not, run `git fetch \
                        --unshallow` in the clone.";
            ("gap", text)
        } else if *is_single_branch && !has_solution {
            let text = "The clone contains only one branch, and that branch contains no solution. \
                        Should only the available commits be graded? If not, clone the repository \
                        again without `--depth` and `--single-branch`.";
            (stored_keys::SINGLE_BRANCH, text)
        } else {
            return;
        };
        let oldest = all.last().map_or("", |commit| &commit.id);
        let doubt = Doubt::new(Topic::Commit, &[&self.row.id, fact, oldest], text);
        let doubt = doubt
            .or_else(Role::IfBetter)
            .or_accept("yes, grade only the commits that the clone contains");
        self.doubt_completeness(doubt.shared_as(&["partial-clone", fact], text), When::DaysLate(0));
    }
}
