//! All that sets one platform apart from the others.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use grader_ledger::policy::SubmissionStatus;
use handin::time::Moment;
use reports::class::{self, Class, List, Origin};

use crate::Result;
use crate::file_name::FileName;
use crate::sheet::Sheet;
use crate::table::Table;
use crate::table::column::Column;
use crate::upload::Upload;

/// The cells of a student's line in the list, by their headings.
pub(crate) type Cells = BTreeMap<String, String>;

/// The state of a submission, and the end of its extension.
type StatusWithDue = (SubmissionStatus, Option<Moment>);

/// A course platform. Each has a module in [`platforms`](crate::platforms), which sets the fields
/// that differ from [`Platform::PLAIN`].
pub struct Platform {
    /// Its name in a summary.
    pub(crate) id: class::Platform,
    /// The facts in the name of a file or a folder, if the platform may have given that name.
    pub(crate) read_name: fn(&str) -> Option<FileName>,
    /// Corrects or drops the names that it has read, by all of them together.
    pub(crate) check_names: fn(&mut [NamedItem], &Hints<'_>),
    /// The file that says whose the folders of a download are, where their names do not.
    pub(crate) index: Option<Index>,
    pub(crate) identity: Identity,
    pub(crate) group_ids: GroupIds,
    /// Whether a download lacks all attempts but the last, and nothing shows that there were any.
    pub(crate) hides_attempts: bool,
    /// The letters of the names of accounts that the platform makes for its staff to try it.
    pub(crate) test_accounts: &'static [&'static str],
    /// Notes in each of its uploads the numbers under which it takes feedback back.
    pub(crate) note_origins: fn(&mut [&mut Upload]),
    /// The status in the cells, if they are of its own list.
    pub(crate) read_status: fn(&Cells) -> Option<StatusWithDue>,
    pub importer: Option<Importer>,
}

impl Platform {
    pub(crate) const PLAIN: Self = Self {
        id: class::Platform::Other,
        read_name: |_| None,
        check_names: |_, _| {},
        index: None,
        identity: Identity::FileName,
        group_ids: GroupIds::None,
        hides_attempts: false,
        test_accounts: &[],
        note_origins: |_| {},
        read_status: |_| None,
        importer: None,
    };
}

/// The name of a file or a folder at the top of a download.
pub(crate) struct NamedItem {
    pub(crate) facts: Option<FileName>,
    pub(crate) is_folder: bool,
}

/// What the list says about the names in a download.
#[derive(Default)]
pub(crate) struct Hints<'a> {
    /// The cells of its column `id`.
    pub(crate) users: BTreeSet<String>,
    pub(crate) table: Option<&'a Table>,
}

/// A file that describes the uploads of a download.
pub(crate) struct Index {
    pub(crate) file: &'static str,
    /// The number in the name of a folder that it describes.
    pub(crate) number_in: fn(&str) -> Option<&str>,
    /// Adds what the files say to the uploads. Returns the names of those that are not used.
    pub(crate) apply: fn(&[PathBuf], &mut Vec<Upload>) -> Result<Vec<String>>,
}

/// How a platform names a student.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Identity {
    /// By its own number, which its list has in this column.
    Number(Column),
    /// By an address, and a student id that a person has typed.
    Email,
    /// By whatever the pattern of its file names has.
    FileName,
}

/// The id that a platform gives to a group's upload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GroupIds {
    None,
    /// That of one member, so only the name tells the upload from the member's own.
    OfMember,
    /// The group's own, which may also be the number of a student.
    Own,
}

/// The part of a platform that imports grades and feedback.
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "the habits of a platform are independent")]
pub struct Importer {
    /// Its name for `--export`, and in the names of its files.
    pub name: &'static str,
    pub platform: class::Platform,
    /// The words on the button that takes the zip file of feedback.
    pub feedback_button: &'static str,
    /// Whether a list has all assignments, so that a class must remember which is its own.
    pub lists_all_assignments: bool,
    /// The heading of the column of comments, if an import replaces those.
    pub comment_column: Option<&'static str>,
    /// Whether it takes more points than the assignment has.
    pub(crate) takes_bonus: bool,
    /// Whether its import may pass over a grade of 0.
    pub(crate) may_skip_zero: bool,
    /// Whether a student sees feedback under the name of the file that was handed in.
    pub(crate) renames_feedback: bool,
    pub(crate) is_own_list: fn(&List) -> bool,
    /// The file for a class, without its grades.
    pub(crate) sheet: fn(&Class) -> Result<Sheet>,
    /// Its number for an upload.
    pub(crate) upload_number: fn(&Origin) -> Option<u64>,
    /// The beginning of the name of a feedback file, or why there is none.
    pub(crate) address: fn(&Addressee<'_>) -> Result<String, &'static str>,
}

/// The students who are to get one feedback file.
pub(crate) struct Addressee<'a> {
    /// The platform's numbers for them.
    pub(crate) members: Vec<u64>,
    /// Their upload and its number, if it came from the platform.
    pub(crate) upload: Option<(&'a Origin, u64)>,
    pub(crate) is_from_platform: bool,
    /// Whether the assignment may be one for groups.
    pub(crate) has_groups: bool,
}
