//! Determines the time of each commit for the late penalty.
//!
//! A commit has its committer date, or the date of an ancestor if that is later. Rebases, squash
//! merges, wrong clocks and commits by the course staff make this time uncertain.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::squashes::looks_like_squash;
use crate::decide::candidate::Candidate;
use crate::decide::scenario::Scenario;
use crate::hand_in::Kind;
use crate::history::{CLOCK_ERROR, Commit, History};
use crate::penalty::{Cost, When};
use crate::questions::commits::{
    self, Author, CommitDate, DateField, InvertedDate, RewrittenDates,
};

/// Maximum number of late squash merges per repository that the instructor may be asked about. The
/// oldest have priority.
const MAX_SQUASHES: usize = 10;

/// The dates of a repository's commits. They are corrected step by step for rebases, wrong clocks
/// and similar causes.
struct Dates<'a> {
    history: &'a History,
    /// The date of each commit. `None` means that the commit takes the time of its ancestors.
    own: Vec<Option<Timestamp>>,
    /// A date after this time is certainly wrong, so the commit's descendants do not inherit it.
    latest_possible: Timestamp,
    /// Whether a commit that is older than an ancestor takes the ancestor's date.
    inherits: bool,
}

impl Dates<'_> {
    /// Returns the latest plausible date among the ancestors of each commit.
    fn ancestor_times(&self) -> Vec<Timestamp> {
        let mut times = vec![Timestamp::UNIX_EPOCH; self.own.len()];
        for (index, commit) in self.history.commits.iter().enumerate().rev() {
            for &parent in &commit.parents {
                times[index] = times[index].max(times[parent]);
                if let Some(date) = self.own[parent].filter(|_| !self.is_in_future(parent)) {
                    times[index] = times[index].max(date);
                }
            }
        }
        times
    }

    fn final_times(&self) -> Vec<Timestamp> {
        let mut times = self.ancestor_times();
        for (time, own) in times.iter_mut().zip(&self.own) {
            match own {
                Some(date) if self.inherits => *time = (*time).max(*date),
                Some(date) => *time = *date,
                None => {}
            }
        }
        times
    }

    fn is_in_future(&self, index: usize) -> bool {
        self.own[index] > Some(self.latest_possible)
    }

    /// Gives the commits at `indices` the time of their ancestors.
    fn use_parent_dates(&mut self, indices: &[usize]) {
        for index in indices {
            self.own[*index] = None;
        }
    }

    /// Returns the earliest date among the children of the commit at `index`.
    fn next_date(&self, index: usize) -> Option<Timestamp> {
        let commits = &self.history.commits;
        let children = (0..index).filter(|child| commits[*child].parents.contains(&index));
        children.filter_map(|child| self.own[child]).min()
    }
}

impl<'a> Scenario<'_, 'a> {
    /// Returns the time of each commit in the `history` of `account`. `gone` contains the recorded
    /// commits that have disappeared from the clone. May add a note for the student to `notes`.
    pub(super) fn date_commits(
        &mut self,
        account: &str,
        history: &History,
        gone: &[Candidate<'a>],
        notes: &mut Vec<String>,
    ) -> Vec<Timestamp> {
        let mut dates = Dates {
            history,
            own: history.commits.iter().map(|commit| Some(commit.time)).collect(),
            latest_possible: self.row.policy.now + CLOCK_ERROR,
            inherits: true,
        };
        self.doubt_rebase(&mut dates);
        self.doubt_future_dates(&mut dates);
        self.doubt_inverted_dates(&mut dates);
        self.doubt_squashes(&mut dates, gone);
        self.backdate_staff_commits(&mut dates, gone);
        self.doubt_unknown_authors(&mut dates, gone);
        let mut times = dates.final_times();
        notes.extend(self.doubt_rewrite(account, history, gone, &mut times));
        times
    }

    fn cost_at(&self, time: Timestamp) -> Cost {
        self.cost(When::At(time))
    }

    /// Handles commits that may look late only because they were rebased or amended. Both
    /// operations change the committer date, but keep the author date. The instructor may be asked
    /// which of the two dates applies.
    fn doubt_rebase(&mut self, dates: &mut Dates<'_>) {
        let history = dates.history;
        let mut rebased: Vec<usize> = (0..history.commits.len()).collect();
        rebased.retain(|index| self.was_rebased_late(&history.commits[*index], dates));
        if rebased.is_empty() {
            return;
        }
        // The question names a commit of the checked-out branch if possible.
        let is_checked_out = history.ancestors(history.head.unwrap_or(0));
        let named = rebased.iter().find(|index| is_checked_out[**index]).unwrap_or(&rebased[0]);
        let commit = &history.commits[*named];
        let doubt = commits::rebased(&self.row.id, commit, self.cost_at(commit.authored).is_late);
        if self.choose(doubt) == DateField::Author {
            dates.own = history.commits.iter().map(|commit| Some(commit.authored)).collect();
        }
    }

    fn was_rebased_late(&self, commit: &Commit, dates: &Dates<'_>) -> bool {
        let cost = self.cost_at(commit.time);
        // An author date in the future is wrong, and a rebase replaced only the committer date. The
        // real date is then unknown, so the work may have been on time.
        let had_future_date =
            commit.authored > dates.latest_possible && commit.time <= dates.latest_possible;
        (had_future_date && cost.is_late) || self.cost_at(commit.authored) < cost
    }

    /// Handles commits that are dated in the future. Their real date is unknown, but cannot be
    /// before the date of their parent. The instructor may be asked which date to use.
    fn doubt_future_dates(&mut self, dates: &mut Dates<'_>) {
        let history = dates.history;
        let future: Vec<usize> =
            (0..dates.own.len()).filter(|index| dates.is_in_future(*index)).collect();
        let Some(&newest) = future.first() else { return };
        let doubt = commits::dated_in_future(&history.name, &history.commits[newest]);
        if self.choose(doubt) == CommitDate::Parent {
            dates.use_parent_dates(&future);
        }
    }

    /// Handles commits that change files and are dated before one of their ancestors. One of the
    /// two dates must be wrong, so the instructor may be asked which date to use.
    fn doubt_inverted_dates(&mut self, dates: &mut Dates<'_>) {
        let history = dates.history;
        let mut newest = None;
        let mut far_off = Vec::new();
        for (index, ancestor_time) in dates.ancestor_times().into_iter().enumerate() {
            let Some(date) = dates.own[index].filter(|date| *date < ancestor_time) else {
                continue;
            };
            let is_far_off = date + CLOCK_ERROR < ancestor_time;
            let is_cheaper = self.cost_at(date) < self.cost_at(ancestor_time);
            if (is_far_off || is_cheaper) && changes_files(history, index) {
                newest.get_or_insert(index);
                far_off.extend(is_far_off.then_some(index));
            }
        }
        let Some(newest) = newest else { return };
        match self.choose(commits::older_than_parent(&history.name, &history.commits[newest])) {
            InvertedDate::LatestAncestor => {}
            InvertedDate::Own => dates.inherits = false,
            InvertedDate::NextCommit => {
                for index in far_off {
                    let next = dates.next_date(index).unwrap_or(self.row.policy.now);
                    dates.own[index] = Some(next.min(dates.latest_possible));
                }
            }
        }
    }

    /// Handles late squash merges. A squash commit has the date of the merge, but its work may be
    /// much older. The instructor may be asked which date to use.
    fn doubt_squashes(&mut self, dates: &mut Dates<'_>, gone: &[Candidate<'a>]) {
        let history = dates.history;
        let mut squashes: Vec<usize> = (0..history.commits.len()).rev().collect();
        squashes.retain(|index| {
            let commit = &history.commits[*index];
            self.cost_at(commit.time).is_late
                && (commit.is_squash || looks_like_squash(history, *index))
                && !has_known_original(history, *index, gone)
        });
        for index in squashes.into_iter().take(MAX_SQUASHES) {
            let doubt = commits::squashed(&history.name, &history.commits[index]);
            if self.choose(doubt) == CommitDate::Parent {
                dates.use_parent_dates(&[index]);
            }
        }
    }

    /// Gives each commit by the course staff the time of its parents, so that a fix by the staff
    /// does not make the student's work late. Skips commits that copy a branch or look like a
    /// squash merge, because they may contain the student's own work.
    fn backdate_staff_commits(&self, dates: &mut Dates<'_>, gone: &[Candidate<'a>]) {
        let history = dates.history;
        for (index, commit) in history.commits.iter().enumerate() {
            // A parent with a future date has no usable time to pass on.
            if self.is_by_staff(commit)
                && !commit.parents.is_empty()
                && !commit.parents.iter().any(|parent| dates.is_in_future(*parent))
                && !is_copy_of_branch(history, index, gone)
                && !looks_like_squash(history, index)
            {
                dates.use_parent_dates(&[index]);
            }
        }
    }

    /// Handles unknown authors who made only late commits. Such an author may be a member of the
    /// course staff, so the instructor may be asked.
    fn doubt_unknown_authors(&mut self, dates: &mut Dates<'_>, gone: &[Candidate<'a>]) {
        let history = dates.history;
        // The names and addresses under which students made commits on time.
        let mut students = BTreeSet::<&str>::new();
        let mut late_by_email = BTreeMap::<&str, Vec<usize>>::new();
        for (index, commit) in history.commits.iter().enumerate() {
            if commit.parents.is_empty() || self.is_by_staff(commit) {
                continue;
            }
            if !self.cost_at(commit.time).is_late {
                if !self.row.facts.common_authors.contains(&commit.email) {
                    students.extend([&*commit.email, &commit.author]);
                }
            } else if !is_copy_of_branch(history, index, gone) && !self.is_by_team(commit) {
                late_by_email.entry(&commit.email).or_default().push(index);
            }
        }
        // If no student made a commit on time, the late author is probably the student.
        if students.is_empty() {
            return;
        }
        for (email, indices) in late_by_email {
            let commit = &history.commits[indices[0]];
            if !students.contains(email)
                && !students.contains(&*commit.author)
                && self.choose(commits::unknown_author(&history.name, commit)) == Author::Staff
            {
                dates.use_parent_dates(&indices);
            }
        }
    }

    fn is_by_staff(&self, commit: &Commit) -> bool {
        self.row.policy.staff.iter().any(|staff| {
            staff.eq_ignore_ascii_case(&commit.email) || staff.eq_ignore_ascii_case(&commit.author)
        })
    }

    fn is_by_team(&self, commit: &Commit) -> bool {
        let students = &self.row.policy.students;
        let accounts = self.row.student.accounts.iter();
        let mut team = accounts.flat_map(|account| students.of_account(account));
        team.any(|member| member.is_author_of(commit))
    }

    /// Handles a Git history that was rewritten after a late commit was graded. The new commits
    /// cannot be older than the commit that they replace, whatever their dates say. Returns a note
    /// for the student if this changes any of the `times`.
    fn doubt_rewrite(
        &mut self,
        account: &str,
        history: &History,
        gone: &[Candidate<'a>],
        times: &mut [Timestamp],
    ) -> Option<String> {
        let was_checked_out = gone.iter().filter(|commit| commit.hand_in.branch().is_none());
        let replaced = was_checked_out.max_by_key(|commit| commit.time())?;
        let replaced_at = replaced.time().filter(|time| *time <= self.row.policy.now)?;
        let mut backdated = self.commits_added_after(account, history, replaced)?;
        backdated.retain(|index| self.cost_at(times[*index]) < self.cost_at(replaced_at));
        if backdated.is_empty()
            || self.choose(commits::history_rewritten(&self.row.id, replaced_at))
                == RewrittenDates::Own
        {
            return None;
        }
        for index in backdated {
            times[index] = replaced_at;
        }
        Some(
            "the Git history was rewritten after a late commit was graded, so the late commit's \
             date is still used"
                .to_owned(),
        )
    }

    /// Returns the indices of the commits that are new on the checked-out branch. A commit is new
    /// if it was still unknown when the grader last saw the commit `replaced`.
    fn commits_added_after(
        &self,
        account: &str,
        history: &History,
        replaced: &Candidate<'a>,
    ) -> Option<Vec<usize>> {
        let is_checked_out = history.ancestors(history.head?);
        let mut known = self.hand_ins(account, Kind::Commit);
        known.retain(|commit| commit.hand_in.first_seen <= replaced.hand_in.last_seen);
        let known_tips = known.iter().filter_map(|commit| history.position(commit.commit()?));
        let is_old = history.ancestors_of_any(known_tips);
        Some((0..is_old.len()).filter(|index| is_checked_out[*index] && !is_old[*index]).collect())
    }
}

/// Returns whether the commit at `index` has different files than each of its parents.
fn changes_files(history: &History, index: usize) -> bool {
    let commit = &history.commits[index];
    commit.parents.iter().all(|parent| history.commits[*parent].tree != commit.tree)
}

/// Returns whether the original commits of the squash merge at `index` are known. They are either
/// still in the clone, or were recorded before they were deleted.
fn has_known_original(history: &History, index: usize, gone: &[Candidate<'_>]) -> bool {
    let squash = &history.commits[index];
    history.copies_branch(index)
        || gone.iter().any(|commit| {
            commit.hand_in.tree.as_ref() == Some(&squash.tree) && commit.time() < Some(squash.time)
        })
}

/// Returns whether the commit at `index` only copies the work of a branch, which may be deleted.
fn is_copy_of_branch(history: &History, index: usize, gone: &[Candidate<'_>]) -> bool {
    let copy = &history.commits[index];
    copy.is_squash
        || history.copies_branch(index)
        || gone.iter().any(|commit| {
            commit.hand_in.branch().is_some() && commit.hand_in.tree.as_ref() == Some(&copy.tree)
        })
}
