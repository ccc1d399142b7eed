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
use crate::penalty::When;
use crate::policy::Counts;

/// The latest upload or Git working tree of each of a team's accounts in the current download,
/// oldest first. If the student list or the table of exceptions specifies a submission time, that
/// time refers to these uploads.
struct CurrentUploads<'a>(Vec<Candidate<'a>>);

/// The hand-ins that can be graded. Unless the instructor has chosen a hand-in, the latest or the
/// best of them is graded.
struct Eligible<'a> {
    /// The hand-ins with their times, latest first.
    candidates: Vec<Candidate<'a>>,
    /// The hand-ins that are searched for an earlier submission of identical files. If there is
    /// one, its submission time is used for the late penalty.
    sightings: Vec<Candidate<'a>>,
    counts: Counts,
    /// The notes about the repositories. `None` if the team has only uploads.
    commit_notes: Option<Vec<String>>,
    /// Whether newer work from a previous download was excluded, because the current download
    /// contains older work instead.
    went_back: bool,
}

impl<'a> Scenario<'_, 'a> {
    /// Selects the work to grade. Returns `None` if nothing was submitted.
    pub(super) fn select_work(&mut self) -> OrNeeds<Option<Selected<'a>>> {
        let pinned = self.pinned();
        let accounts = match pinned {
            Some(_) => self.row.student.accounts.iter().collect(),
            None => self.settle_team(),
        };
        self.settle_hand_graded(&accounts);
        let current = self.current_uploads(&accounts);
        let identify = |upload| self.timed_upload(upload, self.listed_times_for(upload, &current));
        self.settle_deadline(current.0.last().map(identify));
        if let Some(mut pinned) = pinned {
            pinned.candidate = self.with_time(pinned.candidate, &current);
            return Ok(Some(pinned));
        }
        let eligible = self.eligible(&accounts, &current)?;
        let selected = match self.row.chosen_hand_in() {
            Some(chosen) if self.choice_applies(&chosen, &eligible.candidates) => {
                Some(self.select_chosen(chosen, &eligible, &current)?)
            }
            _ => self.select_by_rule(eligible)?,
        };
        let Some(mut selected) = selected else { return Ok(None) };
        if selected.rival.is_none() {
            self.apply_repair(&mut selected, &accounts)?;
        }
        Ok(Some(selected))
    }

    /// Returns the work that another version of the grader selected, if this version cannot run
    /// tests for the class. Returns `None` if the team has submitted something new since then, or
    /// if the instructor has chosen a hand-in.
    fn pinned(&self) -> Option<Selected<'a>> {
        let row = self.row;
        let pin = row.ledger.pins.get(&row.id)?;
        if row.policy.takes_runs
            || pin.fingerprint != row.ledger.fingerprint(row.student)
            || row.chosen_hand_in().is_some()
        {
            return None;
        }
        let hand_ins = self.all_hand_ins(&pin.hand_in.account);
        let candidate = hand_ins.into_iter().find(|candidate| candidate.has_id(&pin.hand_in))?;
        let read = Read { reading: &candidate.hand_in.readings[0], work: &pin.work };
        Some(Selected::new(candidate, read, Rule::Pinned))
    }

    fn current_uploads(&self, accounts: &[&String]) -> CurrentUploads<'a> {
        let mut uploads: Vec<_> =
            accounts.iter().filter_map(|account| self.row.current_upload(account)).collect();
        let chosen = self.row.chosen_hand_in();
        uploads.retain(|upload| {
            self.belongs_to_student(upload) || chosen.is_some_and(|chosen| chosen.is(upload))
        });
        uploads.sort_by_key(Candidate::recency);
        CurrentUploads(uploads)
    }

    /// Returns the submission times that the student list and the table of exceptions specify for
    /// `upload`. The upload must be one of the `current` uploads.
    fn listed_times_for(&self, upload: &Candidate<'a>, current: &CurrentUploads<'a>) -> Stated<'a> {
        let is_latest_of_team = current.0.last().is_some_and(|latest| latest.is(upload));
        Stated::for_upload(self.row, upload, is_latest_of_team)
    }

    /// Like `listed_times_for`, but `upload` may also be an older upload. The result is then
    /// usually empty, because the student list and the table of exceptions normally refer to the
    /// current upload of each account.
    fn stated_for_any(&self, upload: &Candidate<'a>, current: &CurrentUploads<'a>) -> Stated<'a> {
        let Some(of_account) = current.0.iter().find(|other| other.account == upload.account)
        else {
            return Stated::default();
        };
        let stated = self.listed_times_for(of_account, current);
        let ruled = stated.excepted.and_then(|time| self.ruled_upload_for_time(of_account, time));
        match ruled {
            Some(ruled) if ruled.is(upload) => stated.only_exception(),
            Some(_) if of_account.is(upload) => stated.without_exception(),
            None if of_account.is(upload) => stated,
            _ => Stated::default(),
        }
    }

    /// Returns `upload` with its submission time set. If the time is uncertain, uses the time that
    /// this [`Scenario`] assumes.
    fn with_time(
        &mut self,
        mut upload: Candidate<'a>,
        current: &CurrentUploads<'a>,
    ) -> Candidate<'a> {
        let stated = self.stated_for_any(&upload, current);
        self.settle_time(&mut upload, stated);
        upload
    }

    /// Collects the uploads and commits in `accounts` that can be graded.
    fn eligible(
        &mut self,
        accounts: &[&String],
        current: &CurrentUploads<'a>,
    ) -> OrNeeds<Eligible<'a>> {
        let mut candidates = Vec::new();
        let mut commits = Commits::default();
        for account in accounts {
            for upload in self.hand_ins(account, Kind::Upload) {
                candidates.push(self.with_time(upload, current));
            }
            commits.append(self.timed_commits(account, current)?);
        }
        let sightings = [&candidates[..], &commits.candidates, &commits.sightings].concat();
        let went_back = self.resolve_reverted_download(&mut candidates);
        let has_commits = !commits.candidates.is_empty();
        let default_rule = if has_commits { Counts::Best } else { Counts::Latest };
        let counts = self.row.policy.counts.unwrap_or(default_rule);
        candidates.append(&mut commits.candidates);
        match counts {
            Counts::Latest => self.sort_latest_first(&mut candidates),
            Counts::Best => candidates.sort_by_key(|candidate| Reverse(candidate.recency())),
        }
        self.take_earliest_times(&mut candidates, &sightings);
        let commit_notes = has_commits.then_some(commits.notes);
        Ok(Eligible { candidates, sightings, counts, commit_notes, went_back })
    }

    /// Selects the latest or the best of the `eligible` hand-ins.
    fn select_by_rule(&mut self, eligible: Eligible<'a>) -> OrNeeds<Option<Selected<'a>>> {
        let Eligible { candidates, counts, commit_notes, went_back, .. } = eligible;
        let Some(mut selected) = self.select(candidates.clone(), counts)? else { return Ok(None) };
        if let Some(notes) = commit_notes {
            selected.notes.splice(0..0, notes);
        } else {
            selected.notes.extend(self.note_on_attempts(&candidates, &selected.candidate, counts));
        }
        if went_back && selected.rule == Rule::Latest {
            selected.rule = Rule::CurrentDownload;
        }
        Ok(Some(selected))
    }

    /// Selects the hand-in that the instructor has `chosen`.
    fn select_chosen(
        &mut self,
        chosen: Candidate<'a>,
        eligible: &Eligible<'a>,
        current: &CurrentUploads<'a>,
    ) -> OrNeeds<Selected<'a>> {
        // The instructor has chosen what to grade, so it no longer matters whether untested work
        // exists elsewhere, for example on another branch.
        self.untested = None;
        let clone = self.row.current_upload(chosen.account);
        let clone = clone.filter(|clone| clone.kind() == Kind::WorkingTree);
        let mut candidate = match chosen.kind() {
            Kind::Commit => self.dated_commit(chosen)?,
            Kind::WorkingTree => Candidate { when: When::ON_TIME, ..chosen },
            Kind::Upload | Kind::Repair => self.with_time(chosen, current),
        };
        if let Some(files) = clone.filter(|files| !self.uses_commit_dates(files, current)) {
            candidate.when = self.with_time(files, current).when;
        }
        self.take_earliest_times(std::slice::from_mut(&mut candidate), &eligible.sightings);
        let read = self.read(&candidate)?;
        Ok(Selected { is_chosen: true, ..Selected::new(candidate, read, Rule::Ruling) })
    }

    /// Returns whether commit dates determine if the work in a Git clone is late. `files` is the
    /// clone's working tree. If the student list or the table of exceptions specifies a submission
    /// time, that time applies to all commits instead.
    fn uses_commit_dates(&self, files: &Candidate<'a>, current: &CurrentUploads<'a>) -> bool {
        let is_latest_of_team = current.0.last().is_some_and(|last| last.account == files.account);
        self.deadline.late.is_some()
            && Stated::for_upload(self.row, files, is_latest_of_team).time().is_none()
    }

    /// Returns the commits in `account` that can be graded, with their times.
    fn timed_commits(
        &mut self,
        account: &str,
        current: &CurrentUploads<'a>,
    ) -> OrNeeds<Commits<'a>> {
        // Use the clone's working tree even if the instructor excluded it with `--ignore`, because
        // it is needed to find the clone's commits.
        let clone = current.0.iter().find(|upload| upload.account == account);
        let clone = clone.filter(|upload| upload.kind() == Kind::WorkingTree).copied();
        let mut trees = self.hand_ins(account, Kind::WorkingTree);
        let Some(mut files) = clone.or(latest(&trees)) else { return Ok(Commits::default()) };
        if self.uses_commit_dates(&files, current) {
            return self.eligible_commits(files, true);
        }
        self.resolve_reverted_download(&mut trees);
        let Some(graded) = latest(&trees) else { return Ok(Commits::default()) };
        files = graded;
        let mut commits = self.eligible_commits(files, false)?;
        let files = self.with_time(files, current);
        for candidate in &mut commits.candidates {
            candidate.when = files.when;
            candidate.is_excepted = files.is_excepted;
        }
        commits.sightings.clear();
        Ok(commits)
    }
}

fn latest<'a>(trees: &[Candidate<'a>]) -> Option<Candidate<'a>> {
    trees.iter().copied().max_by_key(Candidate::recency)
}
