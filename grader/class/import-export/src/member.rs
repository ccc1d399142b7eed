//! Represents one student of a class, with all IDs and names from the download and the student
//! list.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use class_ledger::policy::Group;
use reports::class::{HandedIn, Question};

/// A student who is on the student list or who has uploaded something.
#[derive(Clone, Debug, Default)]
pub struct Member {
    /// The unique ID of the student. The ID comes from the platform, from the student list, or from
    /// the name of a folder or archive.
    pub id: String,
    /// The student's ID according to the student list, without regard to any upload. `None` if the
    /// student is not on the list.
    pub listed_as: Option<String>,
    /// The student's other IDs and names, normalized for matching.
    pub aliases: BTreeSet<String>,
    pub name: Option<String>,
    /// The values in the student's row of the student list, keyed by column heading. Columns that
    /// only repeat the student's ID, name or path are omitted.
    pub columns: BTreeMap<String, String>,
    /// The platform's metadata about the student's upload. The `notes` in the metadata explain how
    /// the upload was assigned to the student.
    pub handed_in: HandedIn,
    /// Whether the student's upload is filed under this student's ID, and not under a partner's ID.
    pub is_author: bool,
    /// The names under which the student and the student's partners upload their work, such as a
    /// user ID on the course platform or a folder name. The student's own account comes first.
    pub accounts: Vec<String>,
    pub group: Option<Group>,
    /// The paths of the files in the student's upload, and of the folder into which they are
    /// unpacked.
    pub upload_paths: Vec<PathBuf>,
    /// The unanswered questions for the instructor about which student an upload belongs to.
    pub questions: Vec<Question>,
}
