//! One row of a class, before it is graded.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use reports::class::{HandedIn, Question, Row, Status};
use reports::score::Score;

use crate::alternatives::Alternatives;
use crate::intake::finder::{Found, Gradable, NoPackage};
pub use class_import_export::files::{REPORTS, reports_of};
use class_import_export::lookup;
use class_import_export::member::{AsMember, Member};
use class_import_export::unpack::content;
use class_import_export::unpack::workspace::UploadPlace;

/// The rows that earlier calls have graded.
pub trait Graded: Sync {
    /// The row of the submission `id` when it was graded last.
    fn row(&self, id: &str) -> Option<&Row>;

    /// All rows, in the order of their ids.
    fn rows(&self) -> Vec<&Row>;

    /// Whether further runs can be added to them.
    fn takes_runs(&self) -> bool {
        true
    }
}

/// A submission that is to be graded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry<S> {
    /// Name of the submission, in plain characters: the student's, or with the submission's folder
    /// behind it if the student has several. No two have the same.
    pub id: String,
    /// The student's id: the platform's, the list's, or the name of a folder or an archive.
    pub student: String,
    /// Ids that earlier versions gave it.
    pub former: Vec<String>,
    /// Everything else that the student is known by, as keys for matching.
    pub aliases: BTreeSet<String>,
    /// The student's name, where a list or the platform says it.
    pub name: Option<String>,
    /// The list's other columns.
    pub columns: BTreeMap<String, String>,
    /// Folder of the submission.
    pub path: PathBuf,
    /// The package, or why there is none.
    pub package: Result<S, NoPackage>,
    /// A hash of all that is taken of it as the class is read; or of why nothing is.
    pub digest: String,
    /// The digests that version 1.0 may have given it, in which points played a part.
    pub former_digests: Vec<String>,
    /// How it was handed in.
    pub handed_in: HandedIn,
    /// The folder of its repository, and the folder in that to which the row is confined.
    pub repository: Option<(PathBuf, PathBuf)>,
    /// Other commits, the least late first, each of which counts if it gives more.
    pub later: Vec<Self>,
    /// The doubts about it that the instructor has not settled yet.
    pub questions: Vec<Question>,
    /// The work that other answers to them would let count.
    pub alternatives: Alternatives,
    /// Whether the work for which it was graded before is now only somebody else's.
    pub is_reassigned: bool,
}

impl<S> Entry<S> {
    /// A hash of what was handed in, the same on every machine; empty if nothing was.
    pub fn content(&self) -> String {
        match &self.package {
            Ok(_) => self.digest.clone(),
            Err(_) if self.path.exists() => content::hash(&self.path),
            Err(_) => String::new(),
        }
    }

    /// Like [`content`](Self::content), but the same whichever part of the upload an answer lets
    /// count. Times rest on it, since they are those of the whole upload.
    pub(crate) fn basis(&self) -> String {
        self.alternatives.basis.clone().unwrap_or_else(|| self.content())
    }

    /// The hash that version 1.1 noted in place of the [`basis`](Self::basis).
    pub(crate) fn former_basis(&self) -> String {
        self.alternatives.working_tree.clone().unwrap_or_else(|| self.content())
    }
}

impl<S: Gradable> Entry<S> {
    /// The submission of `student` that was `found`, and has this `digest`.
    pub(crate) fn new(student: String, digest: String, found: Found<S>) -> Self {
        Self {
            digest,
            former_digests: Vec::new(),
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
            questions: Vec::new(),
            alternatives: Alternatives::default(),
            is_reassigned: false,
        }
    }

    /// Its row before anything is known, out of `of` points.
    pub fn blank(&self, of: f64) -> Row {
        let path = self.package.as_ref().map_or(&*self.path, S::path);
        Row {
            name: self.name.clone(),
            columns: self.columns.clone(),
            path: path.to_string_lossy().into_owned(),
            handed_in: self.handed_in.clone(),
            score: Score::zero_out_of(of).rounded(),
            reports: reports_of(&self.id),
            ..Row::new(&self.id)
        }
    }

    /// Writes into `row`, which was graded with the same sources, what is known of them now.
    pub fn describe(&self, row: &mut Row) {
        row.name.clone_from(&self.name);
        row.columns.clone_from(&self.columns);
        // Among several commits, grading has chosen.
        if self.later.is_empty() {
            row.handed_in.clone_from(&self.handed_in);
        }
    }

    /// The same for all partners in a group, and for nobody else; none without a submission.
    pub fn work(&self) -> Option<(&Path, &str)> {
        self.package.is_ok().then_some((&self.path, &self.digest))
    }

    /// Takes over what a list said of the submission when it was graded, where none is given now.
    pub fn remember(&mut self, graded: &dyn Graded) {
        if let Some(row) = graded.row(&self.id) {
            self.name = row.name.clone().or(self.name.take());
            self.columns.clone_from(&row.columns);
        }
    }

    /// Takes the id under which an earlier version graded it, since a grade book may have that.
    pub(crate) fn keep_id(&mut self, graded: &dyn Graded) {
        let is_graded =
            |id: &&String| graded.row(id).is_some_and(|row| row.status != Status::NoSubmission);
        if let (None, Some(id)) = (graded.row(&self.id), self.former.iter().find(is_graded)) {
            self.aliases.insert(lookup::key(&self.student));
            self.student = id.split('/').next().unwrap_or(id).to_owned();
            self.id.clone_from(id);
        }
    }
}

/// Marks those of `entries` without a submission whose earlier grade was for work that is still
/// there. It did not go missing: an answer or the list has given it to others.
pub fn mark_reassigned<S: Gradable>(entries: &mut [Entry<S>], graded: &dyn Graded) {
    let paths = entries.iter().filter_map(|entry| entry.package.as_ref().ok());
    let paths: BTreeSet<PathBuf> = paths.map(|package| package.path().to_owned()).collect();
    for entry in entries.iter_mut().filter(|entry| entry.package.is_err()) {
        entry.is_reassigned =
            graded.row(&entry.id).is_some_and(|row| paths.contains(Path::new(&row.path)));
    }
}

impl<S> AsMember<S> for Entry<S> {
    fn as_member(&self) -> Cow<'_, Member> {
        Cow::Owned(Member {
            id: self.student.clone(),
            aliases: self.aliases.clone(),
            name: self.name.clone(),
            columns: self.columns.clone(),
            handed_in: self.handed_in.clone(),
            accounts: self.package.iter().map(|_| self.id.clone()).collect(),
            upload_paths: vec![self.path.clone()],
            questions: self.questions.clone(),
            ..Member::default()
        })
    }
}

impl<S> UploadPlace<S> for Entry<S> {
    fn folder(&self) -> &Path {
        &self.path
    }

    fn has_file(&self, key: &str) -> bool {
        self.aliases.contains(key)
    }
}
