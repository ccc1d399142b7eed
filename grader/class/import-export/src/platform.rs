//! Defines the properties in which course platforms, such as Canvas and Moodle, differ.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;

use class_late_work::time::Moment;
use class_ledger::policy::SubmissionStatus;
use reports::class::{self, Class, List, Origin};

use crate::Result;
use crate::file_name::ParsedName;
use crate::sheet::Sheet;
use crate::table::Table;
use crate::table::column::Column;
use crate::upload::Upload;

/// The cells of a student's row in the student list, keyed by heading.
pub(crate) type CellsByHeading = BTreeMap<String, String>;

/// The status of a submission, and the extended deadline if the student has an extension.
type StatusWithDue = (SubmissionStatus, Option<Moment>);

/// The description of a course platform. Each platform has a module in
/// [`platforms`](crate::platforms), which sets the fields that differ from [`Platform::PLAIN`].
pub struct Platform {
    /// The value that identifies this platform in the summary of a class.
    pub(crate) id: class::Platform,
    /// Parses the name of a file or folder. Returns `None` if this platform cannot have generated
    /// the name.
    pub(crate) parse_name: fn(&str) -> Option<ParsedName>,
    /// Checks all parsed names of a download together, and corrects or discards wrong results.
    pub(crate) check_names: fn(&mut [NamedItem], &ListHints<'_>),
    /// The file that lists the owner of each folder in a download, if the folder names do not
    /// identify the owners.
    pub(crate) index_file: Option<IndexFile>,
    pub(crate) identity: Identity,
    pub(crate) group_ids: GroupIds,
    /// Whether a download contains only each student's last attempt, with no sign of earlier
    /// attempts.
    pub(crate) hides_attempts: bool,
    /// The normalized names of the test accounts that the platform creates for the course staff.
    pub(crate) test_accounts: &'static [&'static str],
    /// Sets the `Origin` of each upload. The origin contains the IDs that the platform needs to
    /// accept feedback on the upload.
    pub(crate) set_origins: fn(&mut [&mut Upload]),
    /// Parses the submission status from the values in a student's row of the student list. Returns
    /// `None` if the row does not come from this platform's student list.
    pub(crate) parse_status: fn(&CellsByHeading) -> Option<StatusWithDue>,
    pub importer: Option<Importer>,
}

impl Platform {
    pub(crate) const PLAIN: Self = Self {
        id: class::Platform::Other,
        parse_name: |_| None,
        check_names: |_, _| {},
        index_file: None,
        identity: Identity::FileName,
        group_ids: GroupIds::None,
        hides_attempts: false,
        test_accounts: &[],
        set_origins: |_| {},
        parse_status: |_| None,
        importer: None,
    };
}

/// The parsed name of a file or folder at the top level of a download.
pub(crate) struct NamedItem {
    pub(crate) parsed: Option<ParsedName>,
    pub(crate) is_folder: bool,
}

/// Information from the student list that helps to parse the file names in a download.
#[derive(Default)]
pub(crate) struct ListHints<'a> {
    /// The values in the column `id` of the student list.
    pub(crate) user_ids: BTreeSet<String>,
    pub(crate) table: Option<&'a Table>,
}

/// A metadata file in a download that describes the uploads.
pub(crate) struct IndexFile {
    pub(crate) name: &'static str,
    /// Extracts the submission number from the name of a folder that the index file describes.
    /// Returns `None` for other names.
    pub(crate) folder_number: fn(&str) -> Option<&str>,
    /// Reads the given index files and adds their information to the uploads. Removes the uploads
    /// that a later attempt has replaced.
    pub(crate) apply: fn(&[PathBuf], &mut Vec<Upload>) -> Result<()>,
}

/// How a platform identifies a student.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Identity {
    /// The platform assigns a number to each student. Its student list has the number in the given
    /// column.
    Number(Column),
    /// The platform identifies a student by an email address. It may also store the school's
    /// student number, which a person typed in.
    Email,
    /// The grader identifies the student by the parts of the upload's file name.
    FileName,
}

/// The kind of ID that a platform gives to the upload of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GroupIds {
    None,
    /// The upload has the ID of one group member. Only the owner's name in the file name shows
    /// whether the upload is from the group or from that member alone.
    OfMember,
    /// Groups and students are numbered independently, so a group may have the same ID as a
    /// student.
    Separate,
}

/// Describes how a platform imports grades and feedback.
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "the habits of a platform are independent")]
pub struct Importer {
    /// The platform's name, as used in the `--export` flag and in the names of exported files.
    pub name: &'static str,
    pub platform: class::Platform,
    /// The label of the button on the platform's website that uploads the zip file with feedback.
    pub feedback_button: &'static str,
    /// Whether the platform's student list has a grade column for every assignment of the course.
    /// If so, the grader must store which of these assignments is being graded.
    pub lists_all_assignments: bool,
    /// The heading of the column for feedback comments in the grade file. `None` if the platform
    /// does not import comments. Otherwise, an import replaces the existing comments on the
    /// platform.
    pub comment_column: Option<&'static str>,
    /// Whether the platform accepts more points than the maximum of the assignment.
    pub(crate) accepts_bonus: bool,
    /// The text that makes the platform change a grade to 0.
    pub(crate) zero: &'static str,
    /// Whether an import skips the grades that have changed since the student list was downloaded.
    pub(crate) skips_changed_grades: bool,
    /// The name of the setting with which the platform deducts its own late penalty.
    pub late_penalty_setting: &'static str,
    /// Whether each student in an assignment for individuals can get a feedback file, even without
    /// an upload.
    pub(crate) takes_feedback_by_student: bool,
    /// Whether the platform shows a feedback file under the name of the file that the student
    /// uploaded.
    pub(crate) renames_feedback: bool,
    pub(crate) recognizes_list: fn(&List) -> bool,
    /// Builds the table of students that the platform will import. The grades are filled in later.
    pub(crate) build_sheet: fn(&Class) -> Result<Sheet>,
    /// Parses the ID of a student or a group, from the student list or from a download. Returns
    /// `None` if the text is not a valid ID on this platform.
    pub(crate) parse_id: fn(&str) -> Option<PlatformId>,
    /// Returns the ID by which the platform identifies an upload.
    pub(crate) upload_id: fn(&Origin) -> Option<PlatformId>,
    /// Returns the prefix for the name of a feedback file. The platform uses this prefix to deliver
    /// the file to the right students. If the platform cannot deliver the file, returns the reason.
    pub(crate) feedback_prefix: fn(&FeedbackRecipients<'_>) -> Result<String, &'static str>,
}

/// The ID of a student, a group or an upload on a platform, in a canonical spelling.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PlatformId {
    /// The length of `text`. It is compared first, so that numbers are sorted by their values.
    length: usize,
    text: String,
}

impl PlatformId {
    pub(crate) fn new(text: String) -> Self {
        Self { length: text.len(), text }
    }

    /// Parses the ID of a platform that uses numbers. Leading zeros are ignored.
    pub(crate) fn parse_number(text: &str) -> Option<Self> {
        Some(Self::new(text.parse::<u64>().ok()?.to_string()))
    }
}

impl fmt::Display for PlatformId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// The students who should receive one feedback file.
pub(crate) struct FeedbackRecipients<'a> {
    /// The platform's IDs of the students who should receive the feedback.
    pub(crate) student_ids: Vec<&'a PlatformId>,
    /// The platform's metadata about the students' upload, and the platform's ID for the upload.
    /// `None` if no upload came from this platform.
    pub(crate) upload: Option<(&'a Origin, &'a PlatformId)>,
    pub(crate) is_from_platform: bool,
    /// Whether the assignment may be a group assignment.
    pub(crate) has_groups: bool,
}
