//! Finds the commits of a repository that can be graded.
//!
//! These are the last commit before the deadline and the last commit of each late day, all from one
//! *line of work*. A line is the checked-out branch, another branch, a tag or the working tree. If
//! the class has no deadline, or a table states the submission time, the working tree is graded.
//!
//! | module | purpose |
//! | --- | --- |
//! | `dating` | determines the time of each commit |
//! | `squashes` | finds squash merges that their commit message does not identify |
//! | `frontier` | finds the last commit of each late day |
//! | `lines` | builds the lines of work from the checked-out branch and the working tree |
//! | `branches` | adds the other branches, including deleted branches |
//! | `line_choice` | selects one line |

mod branches;
mod dating;
mod frontier;
mod line_choice;
mod lines;
mod squashes;

use jiff::Timestamp;

use super::candidate::Candidate;
use super::scenario::{OrNeeds, Scenario};
use crate::grade::Need;
use crate::hand_in::{Kind, Source};
use crate::history::{CLOCK_ERROR, History, local};
use crate::penalty::{Cost, When};
use crate::questions::commits::{self, PartialClone, UndatedFiles};

/// The versions of a team's work that were found in its repositories.
#[derive(Default)]
pub(super) struct Commits<'a> {
    /// The commits or the working tree that can be graded.
    pub(super) candidates: Vec<Candidate<'a>>,
    /// The gradable commits of all examined branches and tags. They are used to find the earliest
    /// time at which the graded files existed.
    pub(super) sightings: Vec<Candidate<'a>>,
    /// Notes for the student's report.
    pub(super) notes: Vec<String>,
}

impl Commits<'_> {
    pub(super) fn append(&mut self, mut other: Self) {
        self.candidates.append(&mut other.candidates);
        self.sightings.append(&mut other.sightings);
        self.notes.append(&mut other.notes);
    }
}

/// A clone of a student's repository, with the commit times that the current `Scenario` assumes.
struct Repository<'a> {
    history: &'a History,
    /// The index of the checked-out commit.
    head: usize,
    /// The graded folder within the repository. Empty if the whole repository is graded.
    folder: &'a str,
    /// The working tree.
    files: Candidate<'a>,
    /// The commits that an earlier clone contained, and that this clone does not.
    gone: Vec<Candidate<'a>>,
    /// The time of each commit in `history`.
    times: Vec<Timestamp>,
    /// Whether lateness is determined by `times`.
    uses_commit_dates: bool,
}

impl<'a> Repository<'a> {
    /// Returns the name under which an answer about this repository is stored.
    fn name(&self) -> String {
        format!("{}/{}", self.history.name, self.folder)
    }

    /// Returns the commits that have disappeared from the branch `name`. `None` stands for the
    /// checked-out branch.
    fn gone_from(&self, name: Option<&str>) -> Vec<Candidate<'a>> {
        let mut commits = self.gone.clone();
        commits.retain(|commit| commit.hand_in.branch().map(local) == name.map(local));
        commits
    }
}

impl<'a> Scenario<'_, 'a> {
    /// Returns the commits of a repository that can be graded. `files` is the repository's working
    /// tree.
    pub(super) fn eligible_commits(
        &mut self,
        files: Candidate<'a>,
        uses_commit_dates: bool,
    ) -> OrNeeds<Commits<'a>> {
        let Some(history) = self.row.ledger.history(files.account) else {
            return Ok(self.remembered_commits(files, uses_commit_dates));
        };
        let Some(head) = history.head else {
            return Ok(self.files_without_commits(files, uses_commit_dates));
        };
        let folder = self.graded_folder(&files, history);
        let gone = self.gone_commits(files.account, history, folder);
        let mut notes = Vec::new();
        let times = if uses_commit_dates {
            self.date_commits(files.account, history, &gone, &mut notes)
        } else {
            history.commits.iter().map(|commit| commit.time).collect()
        };
        let repository =
            Repository { history, head, folder, files, gone, times, uses_commit_dates };
        let mut commits = self.choose_line(&repository)?;
        commits.notes.extend(notes);
        self.doubt_partial_clone(&repository, &commits);
        Ok(commits)
    }

    /// Returns the recorded `commit` with its time recomputed from the current clone. If the clone
    /// contains the commit but its files have not been read yet, returns a request to read them
    /// instead.
    pub(super) fn dated_commit(&mut self, commit: Candidate<'a>) -> OrNeeds<Candidate<'a>> {
        let account = commit.account;
        let id = commit.commit().unwrap_or_default();
        let Some(history) = self.row.ledger.history(account) else { return Ok(commit) };
        let (Some(index), Source::Commit { folder, branch }) =
            (history.position(id), &commit.hand_in.source)
        else {
            return Ok(commit);
        };
        if !commit.hand_in.is_present {
            return Err(vec![Need::Commit {
                account: account.to_owned(),
                commit: id.to_owned(),
                folder: folder.clone(),
                branch: branch.clone(),
            }]);
        }
        let gone = self.gone_commits(account, history, folder);
        let time = self.date_commits(account, history, &gone, &mut Vec::new())[index];
        self.basis.stated_times.push((commit.id(), Some(time)));
        Ok(Candidate { when: When::At(time), ..commit })
    }

    /// Returns the late penalty and the grace days for the commit at `index`.
    fn commit_cost(&self, repository: &Repository<'_>, index: usize) -> Cost {
        if repository.uses_commit_dates {
            self.cost(When::At(repository.times[index]))
        } else {
            Cost::default()
        }
    }

    /// Returns the folder of the graded package if the working tree `files` has several packages.
    /// Otherwise returns an empty string, which stands for the whole repository.
    fn graded_folder(&mut self, files: &Candidate<'a>, history: &History) -> &'a str {
        let reading = &files.hand_in.readings[0];
        let path = &self.choose_work(reading).path;
        let folder = path.strip_prefix(&history.path).filter(|_| reading.works.len() > 1);
        folder.unwrap_or_default().trim_start_matches('/')
    }

    /// Returns the recorded commits for `folder` that `history` no longer contains.
    ///
    /// Such commits prove which work existed at which time. Returns nothing if one of them has an
    /// impossible date, because the other dates are then unreliable too.
    fn gone_commits(&self, account: &str, history: &History, folder: &str) -> Vec<Candidate<'a>> {
        let latest_possible = self.row.policy.now + CLOCK_ERROR;
        let mut gone = Vec::new();
        for commit in self.all_hand_ins(account) {
            if let Source::Commit { folder: graded, .. } = &commit.hand_in.source
                && graded == folder
                && commit.commit().is_some_and(|id| history.position(id).is_none())
            {
                if commit.hand_in.handed_in.time.is_none_or(|time| time > latest_possible) {
                    return Vec::new();
                }
                gone.push(commit);
            }
        }
        gone
    }

    /// Handles a repository that is missing from the current download. Returns the commits that
    /// could be graded when the repository was last seen. `files` is its working tree from that
    /// time.
    fn remembered_commits(&self, files: Candidate<'a>, uses_commit_dates: bool) -> Commits<'a> {
        let mut commits = self.hand_ins(files.account, Kind::Commit);
        commits.retain(|_| uses_commit_dates);
        let (mut candidates, others): (Vec<_>, Vec<_>) = commits
            .into_iter()
            .partition(|commit| commit.hand_in.last_eligible >= files.hand_in.last_seen);
        if !candidates.iter().any(Candidate::is_solution) {
            candidates.extend(others.into_iter().filter(Candidate::is_solution));
        }
        if candidates.is_empty() {
            candidates.push(files);
        }
        Commits { candidates, ..Commits::default() }
    }

    /// Returns the working tree `files` of a repository in which git finds no commit.
    fn files_without_commits(
        &mut self,
        mut files: Candidate<'a>,
        uses_commit_dates: bool,
    ) -> Commits<'a> {
        let mut notes = Vec::new();
        if uses_commit_dates {
            notes.push("the repository contains no readable commit".to_owned());
            let doubt = commits::no_readable_commit(&self.row.id, files.digest());
            files.when = match self.choose(doubt) {
                UndatedFiles::OnTime => When::ON_TIME,
                UndatedFiles::TooLate => When::Never,
            };
        }
        Commits { candidates: vec![files], notes, ..Commits::default() }
    }

    /// Records a possible question for the instructor if the clone is incomplete (shallow or
    /// single-branch), and may lack better work than the `found` commits.
    fn doubt_partial_clone(&mut self, repository: &Repository<'a>, found: &Commits<'a>) {
        let history = repository.history;
        let starts_late = history.commits.iter().enumerate().any(|(index, commit)| {
            commit.parents.is_empty() && self.commit_cost(repository, index).is_late
        });
        let has_solution = found.candidates.iter().any(Candidate::is_solution);
        let clone = if history.is_shallow && starts_late {
            PartialClone::Shallow
        } else if history.is_single_branch && !has_solution {
            PartialClone::SingleBranch
        } else {
            return;
        };
        let oldest = history.commits.last().map_or("", |commit| &commit.id);
        self.doubt_completeness(commits::partial_clone(&self.row.id, clone, oldest), When::ON_TIME);
    }
}
