//! One row of a class, before it is graded.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use reports::class::{HandedIn, Row, Status, TestCounts};
use reports::score::Score;
use xxhash_rust::xxh3::xxh3_64;

use super::folders::ReportFolders;
use super::journal::Journal;
use super::names;
use super::state::is_grade;
use crate::build;
use crate::package::NoPackage;
use crate::plan::search::Found;
use crate::plan::submission::Source;

/// A submission that is to be graded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Name of the submission, in plain characters: the student's, or with the submission's folder
    /// behind it if the student has several. No two have the same.
    pub(crate) id: String,
    /// The student's id: the platform's, the list's, or the name of a folder or an archive.
    pub(crate) student: String,
    /// Ids that earlier versions gave it.
    pub(crate) former: Vec<String>,
    /// Everything else that the student is known by, as [keys](super::matching::key).
    pub(crate) aliases: BTreeSet<String>,
    /// The student's name, where a list or the platform says it.
    pub(crate) name: Option<String>,
    /// The list's other columns.
    pub(crate) columns: BTreeMap<String, String>,
    /// Folder of the submission.
    pub(crate) path: PathBuf,
    /// The package, or why there is none.
    pub(crate) package: Result<Source, NoPackage>,
    /// A hash of all that is taken of it as the class is read; or of why nothing is.
    pub(crate) digest: String,
    /// How it was handed in.
    pub(crate) handed_in: HandedIn,
    /// The folder of its repository, and the folder in that to which the row is confined.
    pub(crate) repository: Option<(PathBuf, PathBuf)>,
    /// Later commits, the oldest first, each of which counts if it gives more.
    pub(crate) later: Vec<Self>,
}

impl Entry {
    /// The submission of `student` that was `found`.
    pub(crate) fn new(student: String, found: Found<Source>) -> Self {
        Self {
            digest: build::digest(found.package.as_ref()),
            id: student.clone(),
            student,
            former: Vec::new(),
            aliases: BTreeSet::new(),
            name: None,
            columns: BTreeMap::new(),
            path: found.path,
            package: found.package,
            handed_in: HandedIn::default(),
            repository: None,
            later: Vec::new(),
        }
    }

    /// Its row before anything is known, out of `of` points.
    pub(crate) fn blank(&self, of: f64) -> Row {
        let path = self.package.as_ref().map_or(&*self.path, Source::path);
        Row {
            id: self.id.clone(),
            name: self.name.clone(),
            columns: self.columns.clone(),
            path: path.to_string_lossy().into_owned(),
            handed_in: self.handed_in.clone(),
            status: Status::Graded,
            reason: None,
            score: Score::none_of(of).rounded(),
            earned: None,
            days_late: None,
            suites: Vec::new(),
            tests: TestCounts::default(),
            runs: 0,
            failed_runs: 0,
            flaky: Vec::new(),
            confinement: None,
            wall_s: 0.0,
            reports: ReportFolders::place_of(&self.id),
        }
    }

    /// Writes into `row`, which was graded with the same sources, what is known of them now.
    pub(crate) fn describe(&self, row: &mut Row) {
        row.name.clone_from(&self.name);
        row.columns.clone_from(&self.columns);
        // Among several commits, grading has chosen.
        if self.later.is_empty() {
            row.handed_in.clone_from(&self.handed_in);
        }
    }

    /// The same for all partners in a group, and for nobody else; none without a submission.
    pub(crate) fn work(&self) -> Option<(&Path, &str)> {
        self.package.is_ok().then_some((&self.path, &self.digest))
    }

    /// Takes over what a list said of the submission when it was graded, where none is given now.
    pub(crate) fn remember(&mut self, journal: &Journal) {
        if let Some(done) = journal.get(&self.id) {
            self.name = done.row.name.clone().or(self.name.take());
            self.columns.clone_from(&done.row.columns);
        }
    }

    /// Takes the id under which an earlier version graded it, since a grade book may have that.
    pub(crate) fn keep_id(&mut self, journal: &Journal) {
        let is_graded = |id: &&String| journal.get(id).is_some_and(is_grade);
        if let (None, Some(id)) = (journal.get(&self.id), self.former.iter().find(is_graded)) {
            self.aliases.insert(super::matching::key(&self.student));
            self.student = id.split('/').next().unwrap_or(id).to_owned();
            self.id.clone_from(id);
        }
    }
}

/// Gives those that look the same names of their own: a folder may be called as another one is
/// shown. Two rows of one name would replace each other for ever, and nobody could tell them apart.
pub(super) fn tell_apart(entries: &mut [Entry]) {
    loop {
        let mut count = BTreeMap::<String, usize>::new();
        for entry in entries.iter() {
            *count.entry(names::seen(&entry.id)).or_default() += 1;
        }
        if count.values().all(|&many| many == 1) {
            return;
        }
        let mut hashes = BTreeSet::new();
        for entry in entries.iter_mut().filter(|entry| count[&names::seen(&entry.id)] > 1) {
            let mut hash = xxh3_64(entry.path.as_os_str().as_bytes());
            // Namesakes in one group, or without a submission, have one path.
            while !hashes.insert(hash) {
                hash = hash.wrapping_add(1);
            }
            entry.id = format!("{} #{hash:016x}", entry.id);
            entry.student.clone_from(&entry.id);
        }
    }
}
