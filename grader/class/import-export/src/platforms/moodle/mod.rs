//! Support for Moodle. A Moodle download contains no submission times, but the grading worksheet
//! does.
//!
//! The comments cite files in the folder `mod/assign` of Moodle 5.3, at commit e1db652a.

mod status;
mod worksheet;

use std::sync::LazyLock;

use regex_lite::Regex;
use reports::class;

use crate::file_name::{ParsedName, compile_regex};
use crate::platform::{FeedbackRecipients, GroupIds, Identity, Importer, Platform, PlatformId};
use crate::table::column::Column;
use crate::upload::Upload;

pub(super) static PLATFORM: Platform = Platform {
    id: class::Platform::Moodle,
    parse_name,
    identity: Identity::Number(Column::Identifier),
    group_ids: GroupIds::Separate,
    set_origins,
    parse_status: status::parse,
    importer: Some(Importer {
        name: "moodle",
        platform: class::Platform::Moodle,
        feedback_button: "Upload multiple feedback files in a zip",
        lists_all_assignments: false,
        comment_column: Some(worksheet::COMMENTS_COLUMN),
        // `feedback/offline/locallib.php` skips a grade above the maximum.
        accepts_bonus: false,
        // Moodle's import treats the number 0 as "no change" (`feedback/offline/locallib.php`).
        // Moodle stores five decimals (`db/install.xml`), so this number becomes exactly 0.
        zero: "0.000001",
        // Moodle's import skips a line whose `Last modified (grade)` is outdated.
        skips_changed_grades: true,
        // The worksheet shows the grade before Moodle's own late penalty, and has no sign of this
        // setting (`gradingtable.php`).
        late_penalty_setting: "Grade penalties",
        // `feedback/file/importziplib.php` reads the number in a file name as a participant's
        // number. In a group assignment, it reads the number as the ID of a group.
        takes_feedback_by_student: true,
        renames_feedback: false,
        recognizes_list: worksheet::is_worksheet,
        build_sheet: worksheet::build_sheet,
        parse_id,
        upload_id: |origin| parse_id(&origin.owner_id),
        feedback_prefix,
    }),
    ..Platform::PLAIN
};

/// Matches a Moodle file name, which has the form `Name_ID_assignsubmission_file`. Older versions
/// append `_`. If the download has no folders, the original file name follows.
static FILE_NAME_REGEX: LazyLock<Regex> =
    LazyLock::new(|| compile_regex(r"^(.*)_(\d+)_+assignsubmission_([a-z0-9]+)(?:_(.*))?$"));

fn parse_name(name: &str) -> Option<ParsedName> {
    let captures =
        name.contains("_assignsubmission_").then(|| FILE_NAME_REGEX.captures(name))??;
    let original = captures.get(4).filter(|name| !name.is_empty()).or(captures.get(3))?;
    Some(ParsedName {
        platform: class::Platform::Moodle,
        owner: Some(captures[1].to_owned()),
        user_id: captures[2].to_owned(),
        original: original.as_str().to_owned(),
        ..ParsedName::default()
    })
}

fn set_origins(uploads: &mut [&mut Upload]) {
    for upload in uploads {
        upload.handed_in.origin = upload.people.first().map(|person| Box::new(person.to_origin()));
    }
}

/// Parses a participant's number. The worksheet writes the number as in "Participant 12".
fn parse_id(text: &str) -> Option<PlatformId> {
    PlatformId::parse_number(text.trim_prefix("Participant "))
}

fn feedback_prefix(recipients: &FeedbackRecipients<'_>) -> Result<String, &'static str> {
    let number = match recipients.upload {
        Some((_, number)) => number,
        None if recipients.has_groups => {
            return Err(
                "in a group assignment, Moodle accepts feedback only for a group with an upload, \
                 and not for `Default group`. Send these students their `student.txt` yourself",
            );
        }
        None => recipients.student_ids[0],
    };
    Ok(format!("Participant_{number}_assignfeedback_file_"))
}
