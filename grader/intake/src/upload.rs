//! The files and folders of one student or group.

use std::collections::BTreeMap;
use std::path::PathBuf;

use jiff::Timestamp;
use reports::class::{HandedIn, Origin};

use crate::names;
use crate::unpack::content;
use crate::unpack::extract::Extraction;
use crate::unpack::kind::Kind;
use handin::folders::files_below;

/// All that one student or group handed in.
#[derive(Clone, Debug)]
pub struct Upload {
    /// Its name: the platform's id, or the name of its folder or archive.
    pub name: PathBuf,
    /// Its files and folders.
    pub parts: Vec<Part>,
    /// The students, where the platform names them.
    pub(crate) people: Vec<Person>,
    /// The platform's facts about it.
    pub handed_in: HandedIn,
    /// Why nothing of it can be read.
    pub(crate) refusal: Option<String>,
}

/// A file or a folder of an upload.
#[derive(Clone, Debug)]
pub struct Part {
    /// Where it lies.
    pub path: PathBuf,
    /// The name that the student gave it.
    pub(crate) name: String,
    pub(crate) attempt: Attempt,
    /// A number that is probably higher for a later file: the platform's id, or that of a copy.
    pub(crate) rank: u64,
    /// Whether it is the platform's own note on the attempt.
    pub(crate) is_receipt: bool,
}

/// The platform's facts about one attempt, by which a later one is greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attempt {
    pub number: u64,
    pub time: Option<Timestamp>,
    pub is_late: Option<bool>,
}

/// A student, as a platform knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Person {
    /// The platform's id, or else the address.
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    pub(crate) email: Option<String>,
    /// The school's number or login for the student.
    pub(crate) number: Option<String>,
}

impl Person {
    /// The origin of an upload that a platform has named after this person.
    pub(crate) fn as_origin(&self) -> Origin {
        let mut origin = Origin::default();
        origin.owner_id.clone_from(&self.id);
        origin.owner = self.name.clone().unwrap_or_default();
        origin
    }
}

impl Part {
    pub(crate) fn new(path: PathBuf) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { path, name, attempt: Attempt::default(), rank: 0, is_receipt: false }
    }

    /// The files in it, or else itself.
    pub(crate) fn files(&self) -> Vec<Self> {
        if self.path.is_dir() && !self.path.is_symlink() {
            return files_below(&self.path).into_iter().map(Self::new).collect();
        }
        vec![self.clone()]
    }

    pub(crate) fn shown(&self) -> String {
        names::of_path(self.path.file_name().unwrap_or_default().as_ref())
    }
}

impl Upload {
    /// An upload without any part.
    pub(crate) fn new(name: PathBuf) -> Self {
        let handed_in = HandedIn::default();
        Self { name, parts: Vec::new(), people: Vec::new(), handed_in, refusal: None }
    }

    /// The upload called `name` of the one file or folder at `path`.
    pub fn named(name: PathBuf, path: PathBuf) -> Self {
        Self { parts: vec![Part::new(path)], ..Self::new(name) }
    }

    /// A hash of all its files. The names that a platform gave them play no part.
    pub fn content(&self) -> String {
        let mut parts: Vec<String> =
            self.parts.iter().map(|part| content::of(&part.path)).collect();
        parts.sort();
        parts.concat()
    }

    /// The upload as it was after each of its attempts, the earliest first.
    #[doc(hidden)]
    pub fn after_each_attempt(&self) -> Vec<Self> {
        let mut earlier: Vec<Attempt> = self.attempts().into_keys().collect();
        earlier.pop();
        let until = |attempt: Attempt| {
            let mut upload = self.clone();
            upload.parts.retain(|part| part.attempt <= attempt);
            upload
        };
        earlier.into_iter().map(until).chain([self.clone()]).collect()
    }

    /// The names of the files of its last attempt.
    #[doc(hidden)]
    pub fn last_names(&self) -> Vec<String> {
        self.attempts().into_values().next_back().into_iter().flatten().map(Part::shown).collect()
    }

    /// The highest number among its files, if the platform numbers all files of a class; else 0.
    #[doc(hidden)]
    pub fn serial(&self) -> u64 {
        let numbered = self.parts.iter().filter(|part| part.attempt.is_late.is_some());
        numbered.map(|part| part.rank).max().unwrap_or(0)
    }

    /// The parts of each attempt that could have work.
    pub(crate) fn attempts(&self) -> BTreeMap<Attempt, Vec<&Part>> {
        let mut attempts = BTreeMap::<Attempt, Vec<&Part>>::new();
        for part in &self.parts {
            attempts.entry(part.attempt).or_default().push(part);
        }
        // A receipt quotes what the student typed: code, or in place of files an address.
        for parts in attempts.values_mut().filter(|parts| parts.len() > 1) {
            parts.retain(|part| !part.is_receipt || Kind::of(&part.path) != Kind::Unknown);
        }
        // Some platforms make an attempt of each file, also of a report that follows the work.
        let has_content = |parts: &[&Part]| {
            let mut files = parts.iter().flat_map(|part| part.files());
            files.any(|file| Kind::of(&file.path) != Kind::Document)
        };
        if attempts.len() > 1 && attempts.values().any(|parts| has_content(parts)) {
            attempts.retain(|_, parts| has_content(parts));
        }
        attempts
    }

    /// Adds a part, which came out of the download by `extraction`.
    pub(crate) fn add(&mut self, part: Part, extraction: Extraction) {
        self.handed_in.notes.extend(extraction.notes());
        self.refusal = self
            .refusal
            .take()
            .or_else(|| extraction.refusal.map(|why| format!("`{}` {why}", part.shown())));
        self.handed_in.is_late = self.handed_in.is_late.max(part.attempt.is_late);
        self.handed_in.time = self.handed_in.time.max(part.attempt.time);
        // Most uploads have one part, and a class may have thousands.
        self.parts.reserve_exact(usize::from(self.parts.is_empty()));
        self.parts.push(part);
    }
}
