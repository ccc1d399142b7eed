//! The lines of work in a repository: the commits that are checked out, the files as they lie, and
//! other branches and tags.
//!
//! Another branch is not offered to the instructor if it was merged in any way, has the same
//! sources, or has only commits that are too late for any points. A tag on an earlier commit of the
//! checked-out branch is offered. If a commit was checked out by its id, later commits are offered
//! only if they are on time.

use super::Chooser;
use super::question::Earlier;
use crate::Result;
use crate::alternatives::has_new_doubts;
use crate::entry::Entry;
use crate::intake::finder::Finder;
use crate::intake::repository::short;
use class_import_export::git::merged;
use class_ledger::branch_answer::Line as Chosen;
pub(super) use class_ledger::history::local;

/// Other branches and tags that are looked at, the newest first.
pub(super) const MAX_BRANCHES: usize = 10;

/// The answer by which a repository's files count as they lie.
pub(super) const FILES: &str = "files";

/// One line of work.
pub(super) struct Line {
    pub(super) which: Chosen,
    /// The answer that lets it count.
    pub(super) choice: String,
    /// The place of its last commit.
    pub(super) tip: usize,
    /// The places of its earliest and its latest own commit that count.
    pub(super) counting: (usize, usize),
    /// A hash of each of its own versions that count, the least late first.
    pub(super) keys: Vec<String>,
    pub(super) can_run: bool,
}

impl<F: Finder> Chooser<'_, F> {
    pub(super) fn name(&self) -> String {
        super::name(self.intake, self.places)
    }

    /// The word for the reference `name`.
    pub(super) fn kind(&self, name: &str) -> &'static str {
        if self.history.tags.iter().any(|(tag, _)| tag == name) { "tag" } else { "branch" }
    }

    /// The name and the end of each branch that is not merged into `head`, the newest first.
    pub(super) fn unmerged(&self, head: usize) -> Vec<(String, usize)> {
        let is_merged = self.history.ancestors(head);
        self.history.branches.iter().filter(|it| !is_merged[it.1]).cloned().collect()
    }

    /// Makes each branch whose changes were all made up to `head`, too, a parent of the commit that
    /// completed them, as a merge would have. A branch that was decided on stays as it is. The
    /// commit that was graded `last` stands for its branch, which a merge may have deleted.
    pub(super) fn join_merged(
        &mut self,
        head: usize,
        last: Option<&str>,
        earlier: Option<&Earlier>,
    ) {
        let tips = self.unmerged(head).into_iter().take(MAX_BRANCHES).map(|(_, tip)| tip);
        let last = self.history.commits.iter().position(|commit| Some(&*commit.id) == last);
        for tip in tips.chain(last) {
            let id = &self.history.commits[tip].id;
            if earlier.is_some_and(|it| it.decision.offered.contains(id))
                || self.history.ancestors(head)[tip]
            {
                continue;
            }
            let merge =
                merged::find_merging_commit(&self.repository, &self.history.commits[head].id, id);
            match merge.and_then(|id| self.history.position(&id)) {
                Some(merge) if merge < tip => self.history.commits[merge].parents.push(tip),
                // The branch has only repeated what was there before.
                Some(_) => self.history.branches.retain(|it| it.1 != tip),
                None => {}
            }
        }
    }

    /// The versions of the line of work that counts; none if that is the files as they lie.
    pub(super) fn line_that_counts(
        &self,
        entry: &mut Entry<F::Package>,
        head: usize,
        earlier: Option<Earlier>,
    ) -> Result<Vec<Entry<F::Package>>> {
        let commits = &self.history.commits;
        let mut versions = if self.is_timed { self.versions(entry, head)? } else { Vec::new() };
        let counted = if versions.is_empty() { std::slice::from_ref(&*entry) } else { &versions };
        let place = |version: &Entry<F::Package>| {
            let is_it = |at: &usize| Some(&commits[*at].id) == version.handed_in.commit.as_ref();
            (0..commits.len()).find(is_it).unwrap_or(head)
        };
        let counting = (place(&counted[0]), place(&counted[counted.len() - 1]));
        let mut lines = vec![Line {
            which: Chosen::Head,
            choice: short(&commits[counting.1].id).to_owned(),
            tip: head,
            counting,
            keys: counted.iter().map(|version| version.digest.clone()).collect(),
            can_run: true,
        }];
        let at_head = versions.iter().find(|it| it.handed_in.commit == entry.handed_in.commit);
        let has_changes = entry.package.is_ok()
            && at_head.is_some_and(|it| {
                it.digest != entry.digest || has_new_doubts(entry, versions.iter())
            });
        // The student may have committed the files that were chosen, too late.
        let is_chosen = earlier.as_ref().is_some_and(|Earlier { decision, .. }| {
            decision.chosen == Chosen::Files && decision.offered.contains(&entry.digest)
        });
        if has_changes || (is_chosen && self.is_timed) {
            let (choice, keys) = (FILES.to_owned(), vec![entry.digest.clone()]);
            lines.push(Line { which: Chosen::Files, choice, keys, ..lines[0] });
        }
        let chosen = earlier.as_ref().map(|it| &it.decision.chosen);
        let mut branches = self.branches(entry, head, counted, chosen)?;
        lines.append(&mut branches);
        let line = &lines[self.ask_which(entry, &lines, earlier)];
        match &line.which {
            Chosen::Head if has_changes => {
                let note = "the repository has uncommitted changes, which are not graded";
                for version in &mut versions {
                    version.handed_in.notes.push(note.to_owned());
                }
                Ok(versions)
            }
            Chosen::Head => Ok(versions),
            Chosen::Files => {
                entry.handed_in.is_late = Some(false);
                Ok(Vec::new())
            }
            Chosen::Branch { name, .. } => {
                entry.handed_in.notes.push(format!("from the {} `{name}`", self.kind(name)));
                entry.handed_in.branch = Some(name.clone());
                self.versions(entry, line.tip)
            }
        }
    }

    /// The branches with work that can count and that the versions `counted` of `head` lack, and
    /// the one that was `chosen`.
    fn branches(
        &self,
        entry: &Entry<F::Package>,
        head: usize,
        counted: &[Entry<F::Package>],
        chosen: Option<&Chosen>,
    ) -> Result<Vec<Line>> {
        let (commits, is_merged) = (&self.history.commits, self.history.ancestors(head));
        let mut branches = self.unmerged(head);
        // A tag may mark the work that was handed in, before the student went on.
        let tags: Vec<_> = self.history.tags.iter().filter(|it| is_merged[it.1]).cloned().collect();
        let chosen = self.end_of(chosen, &[&branches[..], &tags].concat());
        let chosen = chosen.filter(|chosen| !is_merged[chosen.1] || tags.contains(chosen));
        branches.extend(tags.into_iter().filter(|_| self.takes_runs));
        branches.retain(|it| chosen.as_ref().is_none_or(|chosen| chosen.1 != it.1));
        let mut lines: Vec<Line> = Vec::new();
        let is_kept = |count: usize| count == 0 && chosen.is_some();
        let mut read = 0;
        for (count, (name, tip)) in chosen.iter().cloned().chain(branches).enumerate() {
            let is_own = self.history.ancestors(tip);
            let mut places = self.candidates(&entry.id, tip);
            places.retain(|at| !is_merged[*at] || *at == tip);
            // A commit that was checked out by its id rules out later ones that are not on time.
            if self.history.is_detached && is_own[head] {
                let may_ask = self.is_timed && (self.takes_runs || is_kept(count));
                places.retain(|at| may_ask && !self.cost(&entry.id, &commits[*at]).1);
            }
            if places.is_empty() {
                continue;
            }
            read += 1;
            let mut own = Vec::new();
            for at in places.iter().filter(|_| read <= MAX_BRANCHES) {
                own.extend(self.version(entry, &commits[*at])?.ok());
            }
            let can_run = own.len() == places.len();
            if can_run && !is_kept(count) {
                let fork = (0..commits.len()).find(|at| is_own[*at] && is_merged[*at]);
                let fork = fork.filter(|_| !is_merged[tip]);
                let fork = fork.map(|at| self.version(entry, &commits[at])).transpose()?;
                let fork = fork.and_then(Result::ok);
                let known = || counted.iter().chain(&fork);
                let off = |it: &Entry<F::Package>| self.rules.adjustment(&it.id, &it.handed_in).off;
                let is_new = |version: &Entry<F::Package>| {
                    let mut as_early = known().filter(|it| off(it) <= off(version));
                    (version.package.is_ok() && as_early.all(|it| it.digest != version.digest))
                        || has_new_doubts(version, known())
                };
                if !own.iter().any(is_new) {
                    continue;
                }
            }
            let counting = (places[0], places[places.len() - 1]);
            let choice = short(&commits[counting.1].id).to_owned();
            let keys = if can_run {
                own.into_iter().map(|version| version.digest).collect()
            } else {
                vec![commits[counting.1].id.clone()]
            };
            let which = Chosen::Branch { name, commit: commits[tip].id.clone() };
            let line = Line { which, choice, tip, counting, keys, can_run };
            // Of two branches with the same commits that count, the older has the better name.
            match lines.iter().position(|other| other.choice == line.choice) {
                Some(0) if chosen.is_some() => {}
                Some(same) => lines[same] = line,
                None => lines.push(line),
            }
        }
        Ok(lines)
    }

    /// The name and today's end of the branch that was `chosen`, which may have moved.
    fn end_of(
        &self,
        chosen: Option<&Chosen>,
        branches: &[(String, usize)],
    ) -> Option<(String, usize)> {
        let Some(Chosen::Branch { name, commit }) = chosen else { return None };
        let same = branches.iter().find(|(other, _)| local(other) == local(name)).cloned();
        same.or_else(|| {
            Some((name.clone(), self.history.commits.iter().position(|it| it.id == *commit)?))
        })
    }
}
