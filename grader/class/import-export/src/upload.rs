//! Represents the files and folders that one student or group uploaded.

use std::collections::BTreeMap;
use std::path::PathBuf;

use jiff::Timestamp;
use reports::class::{HandedIn, Origin};

use crate::names;
use crate::unpack::content;
use crate::unpack::extract::Extraction;
use crate::unpack::kind::FileKind;
use crate::unpack::refusal::Refusal;
use handin::folders::files_below;

/// All files and folders that one student or group uploaded.
#[derive(Clone, Debug, Default)]
pub struct Upload {
    /// The name of the upload. This is the platform's ID for the owner, or the name of the uploaded
    /// folder or archive.
    pub name: PathBuf,
    /// The files and folders of the upload.
    pub parts: Vec<Part>,
    /// The students who own the upload, if the platform identifies them.
    pub(crate) people: Vec<Person>,
    /// The platform's metadata about the upload.
    pub handed_in: HandedIn,
    /// The reason why the upload cannot be read at all, or `None` if the upload is readable.
    pub(crate) rejection_reason: Option<Refusal>,
}

/// One file or folder of an upload.
#[derive(Clone, Debug, Default)]
pub struct Part {
    /// The path of the file or folder on disk.
    pub path: PathBuf,
    /// The name that the student gave to the file or folder.
    pub(crate) name: String,
    pub(crate) attempt: Attempt,
    /// A number that is probably higher for a newer file. This is the platform's file ID, or the
    /// number that marks the file as a copy, such as the 2 in `raft (2).go`.
    pub(crate) rank: u64,
    /// Whether the file is a receipt that the platform generated for the upload attempt.
    pub(crate) is_receipt: bool,
    /// The hash of this file or folder as the student submitted it. Only set if unneeded files,
    /// such as the toolkit, were removed from the copy on disk.
    pub(crate) original_hash: Option<String>,
}

/// The platform's metadata about one upload attempt. A later attempt compares as greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attempt {
    pub number: u64,
    pub time: Option<Timestamp>,
    pub is_late: Option<bool>,
}

/// A student as identified by a course platform.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Person {
    /// The platform's ID for the student, or the email address if there is no such ID.
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    pub(crate) email: Option<String>,
    /// The student number or login that the school assigned to the student.
    pub(crate) school_id: Option<String>,
}

impl Person {
    /// Returns an `Origin` that has this person as the owner of the upload.
    pub(crate) fn to_origin(&self) -> Origin {
        let mut origin = Origin::default();
        origin.owner_id.clone_from(&self.id);
        origin.owner = self.name.clone().unwrap_or_default();
        origin
    }
}

impl Part {
    pub(crate) fn new(path: PathBuf) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { path, name, ..Self::default() }
    }

    /// Returns the files below this part if the part is a folder. Otherwise returns the part
    /// itself.
    pub(crate) fn files(&self) -> Vec<Self> {
        if self.path.is_dir() && !self.path.is_symlink() {
            return files_below(&self.path).into_iter().map(Self::new).collect();
        }
        vec![self.clone()]
    }

    pub(crate) fn display_name(&self) -> String {
        names::from_path(self.path.file_name().unwrap_or_default().as_ref())
    }
}

impl Upload {
    /// Creates an upload that contains no files yet.
    pub(crate) fn new(name: PathBuf) -> Self {
        Self { name, ..Self::default() }
    }

    /// Creates an upload called `name` that consists of the single file or folder at `path`.
    pub fn named(name: PathBuf, path: PathBuf) -> Self {
        Self { parts: vec![Part::new(path)], ..Self::new(name) }
    }

    /// Returns a hash of all files in the upload. The hash does not depend on the file names that a
    /// platform generated.
    pub fn content(&self) -> String {
        let hash =
            |part: &Part| part.original_hash.clone().unwrap_or_else(|| content::hash(&part.path));
        let mut parts: Vec<String> = self.parts.iter().map(hash).collect();
        parts.sort();
        parts.concat()
    }

    /// Returns the state of the upload after each attempt, starting with the earliest attempt.
    pub fn after_each_attempt(&self) -> Vec<Self> {
        let mut earlier_attempts: Vec<Attempt> = self.attempts().into_keys().collect();
        earlier_attempts.pop();
        let state_after = |attempt: Attempt| {
            let mut upload = self.clone();
            upload.parts.retain(|part| part.attempt <= attempt);
            upload
        };
        earlier_attempts.into_iter().map(state_after).chain([self.clone()]).collect()
    }

    /// Returns the names of the files in the last attempt of the upload.
    pub fn last_names(&self) -> Vec<String> {
        let last_attempt = self.attempts().into_values().next_back().unwrap_or_default();
        last_attempt.into_iter().map(Part::display_name).collect()
    }

    /// Returns the highest file ID in the upload, if the platform numbers all files of a class in
    /// one sequence. Otherwise returns 0.
    pub fn serial(&self) -> u64 {
        let numbered_parts = self.parts.iter().filter(|part| part.attempt.is_late.is_some());
        numbered_parts.map(|part| part.rank).max().unwrap_or(0)
    }

    /// Groups the parts of the upload by attempt, and omits what cannot be a solution:
    ///
    /// - A receipt (a file that the platform generates) is omitted if its content is not recognized
    ///   and the attempt has other parts.
    /// - An attempt that contains only documents, such as a PDF report, is omitted unless no
    ///   attempt would remain.
    pub(crate) fn attempts(&self) -> BTreeMap<Attempt, Vec<&Part>> {
        let mut attempts = BTreeMap::<Attempt, Vec<&Part>>::new();
        for part in &self.parts {
            attempts.entry(part.attempt).or_default().push(part);
        }
        // A receipt is a file that the platform generates, and it quotes the text that the student
        // typed. That text may be code, or a URL that was submitted instead of files. If the
        // attempt has other files too, drop a receipt whose content is not recognized.
        for parts in attempts.values_mut().filter(|parts| parts.len() > 1) {
            parts.retain(|part| {
                !part.is_receipt || FileKind::detect(&part.path) != FileKind::Unknown
            });
        }
        // Ignore attempts that contain only documents. Some platforms treat each file as a new
        // attempt, including a report that is uploaded after the code.
        let has_content = |parts: &[&Part]| {
            let mut files = parts.iter().flat_map(|part| part.files());
            files.any(|file| FileKind::detect(&file.path) != FileKind::Document)
        };
        if attempts.len() > 1 && attempts.values().any(|parts| has_content(parts)) {
            attempts.retain(|_, parts| has_content(parts));
        }
        attempts
    }

    /// Adds `part` to the upload. `extraction` is the result of unpacking the part from the
    /// download.
    pub(crate) fn add(&mut self, part: Part, extraction: Extraction) {
        self.handed_in.notes.extend(extraction.notes());
        if let Some(reason) = extraction.refusal {
            self.rejection_reason.get_or_insert_with(|| reason.about_file(&part.display_name()));
        }
        self.handed_in.is_late = self.handed_in.is_late.max(part.attempt.is_late);
        self.handed_in.time = self.handed_in.time.max(part.attempt.time);
        // Allocate space for only one part at first, because most uploads have one part and a class
        // may have thousands of uploads.
        self.parts.reserve_exact(usize::from(self.parts.is_empty()));
        self.parts.push(Part { original_hash: extraction.original_hash, ..part });
    }
}
