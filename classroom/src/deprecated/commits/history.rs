//! The history of a repository, in which no commit is older than its parent.

use std::io;

use class_import_export::git::repository::Repository;
pub(super) use class_ledger::history::Commit;
use jiff::Timestamp;

#[derive(Debug)]
pub(super) struct History {
    read: class_ledger::history::History,
    /// The name and the place of each commit at which another branch ends, or that has a tag.
    pub(super) branches: Vec<(String, usize)>,
    /// The name and the place of each commit that has a tag.
    pub(super) tags: Vec<(String, usize)>,
}

impl History {
    /// The history of `repository`, with the commits `known` as long as git keeps them.
    pub(super) fn read(repository: &Repository, known: &[&str]) -> io::Result<Self> {
        let read = class_import_export::git::history::read(repository, known)?;
        let names = |only_tags: bool| {
            let wanted = read.branches.iter().filter(|branch| branch.is_tag || !only_tags);
            let mut names: Vec<_> =
                wanted.map(|branch| (branch.name.clone(), branch.tip)).collect();
            names.dedup_by_key(|(_, tip)| *tip);
            names
        };
        let mut this = Self { branches: names(false), tags: names(true), read };
        this.set_times(|commit| commit.time);
        Ok(this)
    }

    /// Gives each commit its `time`, or a parent's if that is later.
    pub(super) fn set_times(&mut self, time: fn(&Commit) -> Timestamp) {
        for at in (0..self.commits.len()).rev() {
            let parents = self.commits[at].parents.iter().map(|parent| self.commits[*parent].time);
            self.commits[at].time = parents.fold(time(&self.commits[at]), Timestamp::max);
        }
    }
}

impl std::ops::Deref for History {
    type Target = class_ledger::history::History;

    fn deref(&self) -> &Self::Target {
        &self.read
    }
}

impl std::ops::DerefMut for History {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.read
    }
}
