//! Chooses the commits of each student's repository that are graded.

use std::io;
use std::path::Path;

use reports::class::HandedIn;
use xxhash_rust::xxh3::xxh3_64;

use super::adjustment::Rules;
use super::entry::Entry;
use super::journal::Journal;
use super::names;
use super::plan::ClassPlan;
use crate::exit::Result;
use crate::intake::repository::{Commit, Repository, short};
use crate::intake::upload::Upload;
use crate::package::NoPackage;
use crate::plan::search::{self, Found};
use crate::{machine, parallel};

/// Late commits that are tried for one student: the earliest of them, and the last.
const MAX_LATE: usize = 10;

/// All that the choice depends on.
struct Chooser<'a> {
    plan: &'a ClassPlan,
    rules: &'a Rules,
    journal: &'a Journal,
}

/// Replaces each of `entries` that lies in a repository by its commits. Where nothing is due, or
/// the course says when it was handed in, its files count as they lie.
pub(crate) fn choose(
    entries: &mut [Entry],
    plan: &ClassPlan,
    rules: &Rules,
    journal: &Journal,
) -> Result<()> {
    let chooser = Chooser { plan, rules, journal };
    let chosen = parallel::map(entries, |entry| chooser.choose(entry));
    for (entry, chosen) in entries.iter_mut().zip(chosen) {
        if let Some(chosen) = chosen? {
            *entry = chosen;
        }
    }
    Ok(())
}

impl Chooser<'_> {
    fn choose(&self, entry: &Entry) -> Result<Option<Entry>> {
        let Some((folder, inside)) = &entry.repository else { return Ok(None) };
        let read = Repository::open(folder).and_then(|it| Ok((it.history()?, it)));
        let mut entry = entry.clone();
        if self.rules.late.is_none() || self.rules.submitted(&entry.id).is_some() {
            let head = read.ok().and_then(|(history, _)| history.into_iter().next());
            entry.handed_in.commit = head.map(|commit| commit.id);
            return Ok(Some(entry));
        }
        let (mut history, repository) = read.map_err(|error: io::Error| {
            let advice = "git finds the last commit before the due time; install it";
            machine::fault(
                format!("cannot read the repository of {}", entry.id),
                format!("{error}; {advice}"),
            )
        })?;
        if history.is_empty() {
            entry.handed_in.notes.push("its repository has no commit that can be read".to_owned());
            return Ok(Some(entry));
        }
        self.keep_penalty(&mut entry, &mut history);
        let commits = self.candidates(&entry, &history);
        if commits.last().is_some_and(|last| **last != history[0]) {
            let head = short(&history[0].id);
            entry.handed_in.notes.push(format!("commit {head} is too late to give any points"));
        }
        let mut versions: Vec<Entry> = Vec::new();
        for commit in commits {
            let mut version = self.version(&entry, &repository, commit, (folder, inside))?;
            if *commit == history[0] && entry.package.is_ok() && version.digest != entry.digest {
                let note = "its files have changes that are not committed, and not graded";
                let all = versions.iter_mut().chain([&mut version]);
                all.for_each(|it| it.handed_in.notes.push(note.to_owned()));
            }
            // The same sources again, or none, cannot give more.
            let is_new = versions.iter().all(|earlier| earlier.digest != version.digest);
            if versions.is_empty() || (is_new && version.package.is_ok()) {
                versions.retain(|earlier| earlier.package.is_ok());
                versions.push(version);
            }
        }
        let mut first = versions.remove(0);
        if !versions.is_empty() {
            // Other costs or points may make another commit the best, so they are graded again.
            let terms = |it: &Entry| {
                (it.digest.clone(), it.handed_in.commit.clone(), self.off(it, &it.handed_in))
            };
            let all: Vec<_> = [&first].into_iter().chain(&versions).map(terms).collect();
            let all = format!("{all:?} {:?}", self.plan.marking.scheme);
            first.digest = format!("{:016x}", xxh3_64(all.as_bytes()));
        }
        Ok(Some(Entry { later: versions, ..first }))
    }

    /// A student who replaces a late commit by one with an earlier time keeps the penalty.
    fn keep_penalty(&self, entry: &mut Entry, history: &mut [Commit]) {
        let Some(row) = self.journal.get(&entry.id).map(|done| &done.row) else { return };
        let HandedIn { commit: Some(graded), time, not_before, .. } = &row.handed_in else {
            return;
        };
        let is_gone = row.days_late > Some(0) && history.iter().all(|commit| commit.id != *graded);
        if let Some(floor) = not_before.or(time.filter(|_| is_gone)) {
            for commit in history {
                commit.time = commit.time.max(floor);
            }
            entry.handed_in.not_before = Some(floor);
            let note =
                "its history was rewritten after a late commit was graded, whose time stands";
            entry.handed_in.notes.push(note.to_owned());
        }
    }

    fn off(&self, entry: &Entry, handed_in: &HandedIn) -> f64 {
        self.rules.adjustment(&entry.id, handed_in).off
    }

    /// The last commit that is on time, and the last one at each higher cost; the oldest first.
    fn candidates<'a>(&self, entry: &Entry, history: &'a [Commit]) -> Vec<&'a Commit> {
        let (mut commits, mut least) = (Vec::new(), 1.0);
        for commit in history {
            let handed_in = HandedIn { time: Some(commit.time), ..HandedIn::default() };
            let adjustment = self.rules.adjustment(&entry.id, &handed_in);
            let is_on_time = adjustment.days_late == Some(0);
            if is_on_time || adjustment.off < least {
                least = adjustment.off;
                commits.push(commit);
            }
            if is_on_time {
                break;
            }
        }
        if commits.len() > MAX_LATE + 1 {
            commits.drain(1..commits.len() - MAX_LATE);
        }
        commits.reverse();
        if commits.is_empty() { vec![&history[0]] } else { commits }
    }

    /// `entry` as it was at `commit`, looking only `inside` of the repository's `folder`.
    fn version(
        &self,
        entry: &Entry,
        repository: &Repository,
        commit: &Commit,
        (folder, inside): (&Path, &Path),
    ) -> Result<Entry> {
        let intake = &self.plan.intake;
        let class = intake.path.canonicalize().unwrap_or_default();
        let owner = names::of_path(folder.strip_prefix(class).unwrap_or(folder));
        let workspace = intake.workspace.part(&owner);
        let (files, checked_out) = repository.check_out(commit, &workspace)?;
        let mut handed_in = entry.handed_in.clone();
        let found = match checked_out {
            Err(why) => Found { path: files, package: Err(NoPackage(why)) },
            Ok(notes) => {
                let workspace =
                    workspace.part(&format!("{} {}", short(&commit.id), inside.display()));
                let upload = Upload::of(files.join(inside).components().collect());
                let opened = upload.open(&intake.finder, &files, &workspace)?;
                let new: Vec<String> = notes.into_iter().chain(opened.notes).collect();
                handed_in.notes.retain(|note| !new.contains(note));
                handed_in.notes.extend(new);
                search::only(&opened.folder, opened.found)
            }
        };
        handed_in.notes.insert(0, format!("commit {}", short(&commit.id)));
        (handed_in.commit, handed_in.time) = (Some(commit.id.clone()), Some(commit.time));
        let Entry { path, package, digest, .. } = Entry::new(String::new(), found);
        Ok(Entry { path, package, digest, handed_in, ..entry.clone() })
    }
}
