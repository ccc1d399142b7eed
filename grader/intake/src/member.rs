//! One student of a class, with all that the download and the list call them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use grader_ledger::policy::Group;
use reports::class::{HandedIn, Question};

/// A student on the list, or somebody who has handed something in.
#[derive(Clone, Debug, Default)]
pub struct Member {
    /// The platform's id, the list's, or the name of a folder or an archive. No two have the same.
    pub id: String,
    /// The id that the student has by the list alone, if the student is on it.
    pub listed_as: Option<String>,
    /// Everything else that the student is known by, as keys for matching.
    pub aliases: BTreeSet<String>,
    pub name: Option<String>,
    /// The list's other columns.
    pub columns: BTreeMap<String, String>,
    /// The platform's facts about the student's own upload. Its notes say how the student got it.
    pub handed_in: HandedIn,
    /// Whether the student's own upload has this student's id.
    pub is_author: bool,
    /// The accounts of the student's team, the student's own first.
    pub accounts: Vec<String>,
    pub group: Option<Group>,
    /// The files of the student's own upload, and the folder into which they are unpacked.
    pub places: Vec<PathBuf>,
    /// The open questions about whose an upload is.
    pub questions: Vec<Question>,
}

/// Something that stands for a student. `S` is the type of its package, which callers of the
/// released interface may name.
pub trait AsMember<S = ()> {
    fn as_member(&self) -> Cow<'_, Member>;
}

impl AsMember for Member {
    fn as_member(&self) -> Cow<'_, Member> {
        Cow::Borrowed(self)
    }
}
