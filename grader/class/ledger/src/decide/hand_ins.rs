//! Collects the uploads and commits of a row, gives each its time, and selects the work to grade.

use std::cmp::Reverse;

use super::candidate::Candidate;
use super::reading::Read;
use super::repository::Commits;
use super::scenario::{OrNeeds, Scenario};
use super::selection::Selected;
use super::times::Stated;
use crate::grade::Rule;
use crate::hand_in::Kind;
use crate::policy::Counts;
use crate::questions::class::{self, Groups};

/// The latest upload or working tree of each account in the current download, oldest first. Times
/// from the student list and the exceptions refer to these uploads.
struct CurrentUploads<'a>(Vec<Candidate<'a>>);

impl<'a> Scenario<'_, 'a> {
    /// Selects the work to grade. Returns `None` if nothing was submitted.
    pub(super) fn select_work(&mut self) -> OrNeeds<Option<Selected<'a>>> {
        let pinned = self.pinned();
        let accounts =
            if pinned.is_some() { &self.row.student.accounts } else { self.team_accounts() };
        let current = self.current_uploads(accounts);
        if let Some(latest) = current.0.last() {
            self.settle_deadline(latest, self.stated_for(latest.account, &current));
        }
        if let Some(mut pinned) = pinned {
            pinned.candidate = self.with_time(pinned.candidate, &current);
            return Ok(Some(pinned));
        }
        let Some(mut selected) = self.select_by_rule(accounts, &current)? else { return Ok(None) };
        if selected.rival.is_none() {
            self.apply_repair(&mut selected, accounts)?;
        }
        Ok(Some(selected))
    }

    /// Returns the accounts of the student's team. If the student's group is a tutorial, returns
    /// only the student's own accounts.
    fn team_accounts(&mut self) -> &'a [String] {
        let student = self.row.student;
        if let Some(group) = &student.group
            && self.row.facts.may_have_tutorials
            && self.choose(class::teams_or_tutorials()) == Groups::Tutorials
        {
            return &student.accounts[..group.own_accounts];
        }
        &student.accounts
    }

    /// Returns the work that another version of the grader selected, unless the team has submitted
    /// something new since then.
    fn pinned(&self) -> Option<Selected<'a>> {
        let row = self.row;
        let pin = row.ledger.pins.get(&row.id)?;
        if row.policy.takes_runs || pin.fingerprint != row.ledger.fingerprint(row.student) {
            return None;
        }
        let hand_ins = self.all_hand_ins(&pin.hand_in.account);
        let candidate = hand_ins.into_iter().find(|candidate| candidate.has_id(&pin.hand_in))?;
        let read = Read { reading: &candidate.hand_in.readings[0], work: &pin.work };
        Some(Selected::new(candidate, read, Rule::Pinned))
    }

    fn current_uploads(&self, accounts: &[String]) -> CurrentUploads<'a> {
        let mut uploads: Vec<_> =
            accounts.iter().filter_map(|account| self.current_upload(account)).collect();
        uploads.sort_by_key(Candidate::recency);
        CurrentUploads(uploads)
    }

    /// Returns what the tables state about the current upload in `account`.
    fn stated_for(&self, account: &str, current: &CurrentUploads<'a>) -> Stated<'a> {
        let is_latest_of_team = current.0.last().is_some_and(|latest| latest.account == account);
        Stated::for_account(self.row, account, is_latest_of_team)
    }

    /// Returns `upload` with the submission time that it has in this scenario.
    fn with_time(
        &mut self,
        mut upload: Candidate<'a>,
        current: &CurrentUploads<'a>,
    ) -> Candidate<'a> {
        let is_current = current.0.iter().any(|other| std::ptr::eq(other.hand_in, upload.hand_in));
        let stated =
            if is_current { self.stated_for(upload.account, current) } else { Stated::default() };
        self.settle_time(&mut upload, stated);
        upload
    }

    /// Selects the latest or the best of the uploads and commits in `accounts`.
    fn select_by_rule(
        &mut self,
        accounts: &[String],
        current: &CurrentUploads<'a>,
    ) -> OrNeeds<Option<Selected<'a>>> {
        let mut candidates = Vec::new();
        let mut commits = Commits::default();
        for account in accounts {
            for upload in self.hand_ins(account, Kind::Upload) {
                candidates.push(self.with_time(upload, current));
            }
            commits.append(self.timed_commits(account, current)?);
        }
        let has_commits = !commits.candidates.is_empty();
        let default_rule = if has_commits { Counts::Best } else { Counts::Latest };
        let counts = self.row.policy.counts.unwrap_or(default_rule);
        candidates.append(&mut commits.candidates);
        match counts {
            Counts::Latest => self.sort_latest_first(&mut candidates),
            Counts::Best => candidates.sort_by_key(|candidate| Reverse(candidate.recency())),
        }
        let sightings = [&candidates[..], &commits.sightings].concat();
        self.take_earliest_times(&mut candidates, &sightings);
        let Some(mut selected) = self.select(candidates.clone(), counts)? else { return Ok(None) };
        if !has_commits {
            selected.notes.extend(self.note_on_attempts(&candidates, &selected.candidate, counts));
        }
        selected.notes.splice(0..0, commits.notes);
        Ok(Some(selected))
    }

    /// Returns the commits in `account` that can be graded, with their times.
    ///
    /// If a table states when the student submitted, that time applies to the whole clone, and the
    /// dates of the commits are ignored.
    fn timed_commits(
        &mut self,
        account: &str,
        current: &CurrentUploads<'a>,
    ) -> OrNeeds<Commits<'a>> {
        let Some(files) = self.latest_working_tree(account) else { return Ok(Commits::default()) };
        let uses_commit_dates =
            self.deadline.late.is_some() && self.stated_for(account, current).time().is_none();
        let mut commits = self.eligible_commits(files, uses_commit_dates)?;
        if !uses_commit_dates {
            let files = self.with_time(files, current);
            for candidate in &mut commits.candidates {
                candidate.when = files.when;
                candidate.is_excepted = files.is_excepted;
            }
            commits.sightings.clear();
        }
        Ok(commits)
    }

    fn latest_working_tree(&self, account: &str) -> Option<Candidate<'a>> {
        self.hand_ins(account, Kind::WorkingTree).into_iter().max_by_key(Candidate::recency)
    }
}
