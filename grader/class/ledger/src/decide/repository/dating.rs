//! The time that counts for each commit.
//!
//! That is the committer's time, or a parent's if that is later: nothing is older than its parent.
//! Rebases, squashes, wrong clocks and the staff's own commits each make it uncertain.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use reports::class::Topic;

use crate::decide::scenario::{Candidate, RowContext, Scenario};
use crate::doubt::{Doubt, Role};
use crate::hand_in::Source;
use crate::history::{CLOCK_ERROR, Commit, History, short};
use crate::penalty::{Cost, When};
use crate::stored_keys;

/// The answer by which commits have the times that are written in them.
const WRITTEN: &str = "written";
/// The answer by which a commit has the time of its parent.
const EARLIER: &str = "earlier";

/// The answer by which a commit has the latest time that is possible.
const LATER: &str = "later";

/// Late squashes in one repository about which there is a doubt, the oldest first.
const MAX_SQUASHES: usize = 10;

/// The commits of a repository with their own times so far. None stands for the parents' time.
struct Dates<'a> {
    history: &'a History,
    own: Vec<Option<Timestamp>>,
    /// A later time cannot be true, and no child inherits it.
    latest: Timestamp,
    inherits: bool,
}

impl Dates<'_> {
    /// The latest possible time among the ancestors of each commit.
    fn floors(&self) -> Vec<Timestamp> {
        let mut floors = vec![Timestamp::UNIX_EPOCH; self.own.len()];
        for (at, commit) in self.history.commits.iter().enumerate().rev() {
            for &parent in &commit.parents {
                let own = self.own[parent].filter(|time| *time <= self.latest);
                floors[at] = floors[at].max(floors[parent]).max(own.unwrap_or(floors[parent]));
            }
        }
        floors
    }

    fn times(&self) -> Vec<Timestamp> {
        let time = |(own, floor): (&Option<Timestamp>, Timestamp)| match own {
            Some(own) if self.inherits => floor.max(*own),
            own => own.unwrap_or(floor),
        };
        self.own.iter().zip(self.floors()).map(time).collect()
    }
}

impl<'a> Scenario<'_, 'a> {
    /// The time of each commit in the `history` of `account`, which has lost the commits `gone`.
    pub(super) fn date_commits(
        &mut self,
        account: &str,
        history: &History,
        gone: &[Candidate<'a>],
        notes: &mut Vec<String>,
    ) -> Vec<Timestamp> {
        let own = history.commits.iter().map(|commit| Some(commit.time)).collect();
        let latest = self.row.policy.now + CLOCK_ERROR;
        let mut dates = Dates { history, own, latest, inherits: true };
        self.doubt_rebase(&mut dates);
        self.doubt_future(&mut dates);
        self.doubt_clocks(&mut dates);
        self.doubt_squashes(&mut dates, gone);
        self.doubt_authors(&mut dates, gone);
        let mut times = dates.times();
        notes.extend(self.doubt_rewrite(account, history, gone, &mut times));
        times
    }

    fn cost_at(&self, time: Timestamp) -> Cost {
        self.cost(When::At(time))
    }

    /// A rebase or an amendment changes the committer's time, and keeps the author's.
    fn doubt_rebase(&mut self, dates: &mut Dates<'_>) {
        let history = dates.history;
        let is_rebased = |commit: &&Commit| {
            let cost = self.cost_at(commit.time);
            let is_future = commit.authored > dates.latest && commit.time <= dates.latest;
            (is_future && cost.is_late) || self.cost_at(commit.authored) < cost
        };
        let is_own = history.ancestors(history.head.unwrap_or(0));
        let own = history.commits.iter().zip(is_own).filter(|(_, is_own)| *is_own);
        let mut commits = own.map(|(commit, _)| commit).chain(&history.commits);
        let Some(commit) = commits.find(is_rebased) else { return };
        let id = short(&commit.id);
        let when = if self.cost_at(commit.authored).is_late {
            "also after the deadline"
        } else {
            "before the deadline"
        };
        let text = format!(
            "Commit {id} was rebased or amended after the deadline. The commit's author date is \
             {when}. Which dates should be used for the late penalty?"
        );
        let key = stored_keys::rebased_commit(id);
        let doubt = Doubt::new(Topic::Commit, &[&self.row.id, &key], &text)
            .or(
                WRITTEN,
                "use the author dates, which show when the commits were first written",
                Role::IfBetter,
            )
            .or_accept("use the committer dates, which show when the commits were last changed")
            .shared_as(
                &["rebased"],
                "{} students have commits that were rebased or amended after the deadline. Which \
                 dates should be used for the late penalty?",
            );
        if self.choose(doubt).is_some() {
            dates.own = history.commits.iter().map(|commit| Some(commit.authored)).collect();
        }
    }

    /// A commit from the future was made at some time after its parent.
    fn doubt_future(&mut self, dates: &mut Dates<'_>) {
        let is_future = |at: &usize| dates.own[*at] > Some(dates.latest);
        let future: Vec<usize> = (0..dates.own.len()).filter(is_future).collect();
        let Some(&newest) = future.first() else { return };
        let id = short(&dates.history.commits[newest].id);
        let text = format!(
            "Commit {id} is dated in the future, so the committer's clock was wrong. Which date \
             should be used for the late penalty? To use a date that is not offered, set \
             `submitted` in the `--exceptions` file."
        );
        let doubt = Doubt::new(Topic::Commit, &[&dates.history.name, "future", id], &text)
            .or(EARLIER, "use the date of the parent commit", Role::IfDifferent)
            .or_accept("use the commit's own date, although that date is in the future");
        if self.choose(doubt).is_some() {
            for at in future {
                dates.own[at] = None;
            }
        }
    }

    /// If a commit with changes is older than its parent, one of their clocks was wrong.
    fn doubt_clocks(&mut self, dates: &mut Dates<'_>) {
        let commits = &dates.history.commits;
        let floors = dates.floors();
        let has_changes = |at: &usize| {
            commits[*at].parents.iter().all(|parent| commits[*parent].tree != commits[*at].tree)
        };
        let is_far_off =
            |at: &usize| dates.own[*at].is_some_and(|own| own + CLOCK_ERROR < floors[*at]);
        let is_inverted = |at: &usize| {
            let is_cheaper =
                |own| own < floors[*at] && self.cost_at(own) < self.cost_at(floors[*at]);
            is_far_off(at) || dates.own[*at].is_some_and(is_cheaper)
        };
        let inverted: Vec<usize> =
            (0..commits.len()).filter(is_inverted).filter(has_changes).collect();
        let Some(&newest) = inverted.first() else { return };
        let far_off: Vec<usize> = inverted.iter().copied().filter(is_far_off).collect();
        let id = short(&commits[newest].id);
        let text = format!(
            "Commit {id} has an earlier date than a commit that precedes it, so a computer's clock \
             was wrong. Which date should be used for the late penalty? To use a date that is not \
             offered, set `submitted` in the `--exceptions` file."
        );
        let doubt = Doubt::new(Topic::Commit, &[&dates.history.name, "clock", id], &text)
            .or(WRITTEN, "use each commit's own date", Role::IfBetter)
            .or(
                LATER,
                "use the date of the next commit, or the current time if there is no next commit",
                Role::IfDifferent,
            )
            .or_accept("use the latest date among the preceding commits");
        match self.choose(doubt) {
            Some(0) => dates.inherits = false,

            Some(_) => {
                for at in far_off {
                    let children = (0..at).filter(|child| commits[*child].parents.contains(&at));
                    let next = children.filter_map(|child| dates.own[child]).min();
                    dates.own[at] = Some(next.unwrap_or(self.row.policy.now).min(dates.latest));
                }
            }
            None => {}
        }
    }

    /// A squashed pull request has the time of its merge, and its work may be much older. Its own
    /// commits show how old, even if they are `gone`.
    fn doubt_squashes(&mut self, dates: &mut Dates<'_>, gone: &[Candidate<'a>]) {
        let History { commits, branches, name, .. } = dates.history;
        let is_open = |at: &usize| {
            commits[*at].is_squash
                && self.cost_at(commits[*at].time).is_late
                && branches.iter().all(|branch| branch.copied_by != Some(*at))
                && gone.iter().all(|one| {
                    one.hand_in.tree.as_ref() != Some(&commits[*at].tree)
                        || one.time() >= Some(commits[*at].time)
                })
        };
        let late: Vec<usize> =
            (0..commits.len()).rev().filter(is_open).take(MAX_SQUASHES).collect();
        let advice = "Was the work finished on time? To let `grader` check the original commits, \
                      run `git fetch origin '+refs/pull/*/head:refs/remotes/pull/*'` in each \
                      clone. You can also set `submitted` in the `--exceptions` file.";
        for at in late {
            let id = short(&commits[at].id);
            let text = format!(
                "Commit {id} is a pull request that was squash-merged after the deadline. The \
                 clone does not contain the original commits. {advice}"
            );
            let for_many = format!(
                "Pull requests of {{}} students were squash-merged after the deadline. The clones \
                 do not contain the original commits. {advice}"
            );
            let doubt = Doubt::new(Topic::Commit, &[name, "squashed", id], &text)
                .or(
                    EARLIER,
                    "yes, use the date of the last commit before the merge",
                    Role::IfBetter,
                )
                .or_accept("no, use the date of the merge")
                .shared_as(&["squashed"], &for_many);
            if self.choose(doubt).is_some() {
                dates.own[at] = None;
            }
        }
    }

    /// A commit of the staff is a repair, and has the time of what it repairs. A commit that only
    /// copies a branch is the student's work, whoever made it, even if that branch is `gone`.
    fn doubt_authors(&mut self, dates: &mut Dates<'_>, gone: &[Candidate<'a>]) {
        let RowContext { policy, facts, student, .. } = *self.row;
        let History { commits, branches, name, .. } = dates.history;
        let is_on_branch = |one: &Candidate<'_>| {
            matches!(one.hand_in.source, Source::Commit { branch: Some(_), .. })
        };
        let is_copy = |at: usize| {
            commits[at].is_squash
                || branches.iter().any(|branch| branch.copied_by == Some(at))
                || gone.iter().any(|one| {
                    is_on_branch(one) && one.hand_in.tree.as_ref() == Some(&commits[at].tree)
                })
        };
        let team = student.accounts.iter().flat_map(|account| policy.students.of_account(account));
        let mut students = BTreeSet::new();
        let mut late = BTreeMap::<&str, Vec<usize>>::new();
        for (at, commit) in commits.iter().enumerate().filter(|(_, one)| !one.parents.is_empty()) {
            let names = [&commit.email, &commit.author];
            let is_staff =
                |name: &&String| policy.staff.iter().any(|staff| staff.eq_ignore_ascii_case(name));
            let is_late = self.cost_at(commit.time).is_late;
            if names.iter().any(is_staff) {
                // A parent with a date in the future has no time to give.
                let is_dated = commit.parents.iter().all(|at| dates.own[*at] <= Some(dates.latest));
                dates.own[at].take_if(|_| is_dated && !is_copy(at));
            } else if !is_late && !facts.common_authors.contains(&commit.email) {
                students.extend(names);
            } else if is_late && !is_copy(at) && !team.clone().any(|member| member.has_made(commit))
            {
                late.entry(&commit.email).or_default().push(at);
            }
        }
        for (email, places) in late.into_iter().filter(|_| !students.is_empty()) {
            let Commit { id, author, .. } = &commits[places[0]];
            if students.contains(author) || students.contains(&email.to_owned()) {
                continue;
            }
            let question = "Is this author a member of your course staff? If so, you can also add \
                            the e-mail address to `staff` in the `[class]` table of `grader.toml`.";
            let text = format!(
                "The late commit {} was written by {author} <{email}>, who does not appear to be \
                 the student. {question}",
                short(id)
            );
            let for_many = format!(
                "The repositories of {{}} students contain late commits by {author} <{email}>, who \
                 does not appear to be one of these students. {question}"
            );
            let doubt = Doubt::new(Topic::Commit, &[name, "staff", email], &text)
                .or(
                    "staff",
                    "yes, this author's commits do not make the student's work late",
                    Role::IfBetter,
                )
                .or_accept("no, treat this author's commits as the student's late work")
                .shared_as(&["staff", author, email], &for_many);
            if self.choose(doubt).is_some() {
                for at in places {
                    dates.own[at] = None;
                }
            }
        }
    }

    /// A commit that has replaced a late one is no older than that, whatever its date says.
    /// Returns a note if this has changed any of the `times`.
    fn doubt_rewrite(
        &mut self,
        account: &str,
        history: &History,
        gone: &[Candidate<'a>],
        times: &mut [Timestamp],
    ) -> Option<String> {
        let was_checked_out = |one: &&Candidate<'_>| {
            matches!(one.hand_in.source, Source::Commit { branch: None, .. })
        };
        let last = gone.iter().filter(was_checked_out).max_by_key(|one| one.time())?;
        let floor = last.time().filter(|time| *time <= self.row.policy.now)?;
        let mut is_new = history.ancestors(history.head?);
        let known = self.row.hand_ins(account, |source| matches!(source, Source::Commit { .. }));
        for old in known.filter(|one| one.hand_in.first_seen <= last.hand_in.last_seen) {
            let tip = old.hand_in.handed_in.commit.as_ref().and_then(|id| history.position(id));
            let is_old = tip.map(|tip| history.ancestors(tip)).unwrap_or_default();
            is_new.iter_mut().zip(is_old).for_each(|(is_new, is_old)| *is_new &= !is_old);
        }
        let is_backdated =
            |at: &usize| is_new[*at] && self.cost_at(times[*at]) < self.cost_at(floor);
        let backdated: Vec<usize> = (0..times.len()).filter(is_backdated).collect();
        backdated.first()?;
        let text = "The repository's history was rewritten after a late commit was graded, and the \
                    new commits have earlier dates. Which dates should be used for the late \
                    penalty?";
        let facts = [&*self.row.id, &floor.to_string(), stored_keys::REWRITTEN_HISTORY];
        let doubt = Doubt::new(Topic::Commit, &facts, text)
            .or(WRITTEN, "use the dates that the commits have now", Role::IfBetter)
            .or_accept("treat the new commits as at least as late as the replaced commit");
        if self.choose(doubt).is_some() {
            return None;
        }
        for at in backdated {
            times[at] = floor;
        }
        Some(
            "the Git history was rewritten after a late commit was graded, so the late commit's \
             date is still used"
                .to_owned(),
        )
    }
}
