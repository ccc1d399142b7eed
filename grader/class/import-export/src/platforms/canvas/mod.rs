//! Support for Canvas. A Canvas download contains only each student's last attempt. Late attempts
//! are marked, but the download has no submission times.

pub(super) mod gradebook;
mod names;

use std::collections::BTreeMap;

use protocol::harmless;
use reports::class::{self, Origin};

use crate::platform::{FeedbackRecipients, GroupIds, Identity, Importer, Platform, PlatformId};
use crate::table::column::Column;
use crate::upload::{Part, Upload};

pub(super) static PLATFORM: Platform = Platform {
    id: class::Platform::Canvas,
    parse_name: names::parse,
    check_names: names::check,
    identity: Identity::Number(Column::Id),
    group_ids: GroupIds::OfMember,
    hides_attempts: true,
    test_accounts: &["studenttest", "teststudent"],
    set_origins,
    importer: Some(Importer {
        name: "canvas",
        platform: class::Platform::Canvas,
        feedback_button: "Re-Upload Submissions",
        lists_all_assignments: true,
        comment_column: None,
        accepts_bonus: true,
        zero: "0",
        skips_changed_grades: false,
        late_penalty_setting: "Late Policies",
        takes_feedback_by_student: false,
        renames_feedback: true,
        recognizes_list: gradebook::is_gradebook,
        build_sheet: gradebook::build_sheet,
        parse_id: PlatformId::parse_number,
        upload_id: |origin| Some(PlatformId::new(origin.file_id.to_string())),
        feedback_prefix,
    }),
    ..Platform::PLAIN
};

/// File extensions that a student's computer would not open as text.
const NON_TEXT_EXTENSIONS: [&str; 9] =
    ["pdf", "doc", "docx", "odt", "png", "jpg", "jpeg", "7z", "rar"];

fn set_origins(uploads: &mut [&mut Upload]) {
    let mut owner_counts = BTreeMap::<u64, usize>::new();
    for upload in uploads.iter_mut() {
        upload.handed_in.origin = feedback_origin(upload).map(Box::new);
        if let Some(origin) = &upload.handed_in.origin {
            *owner_counts.entry(origin.file_id).or_default() += 1;
        }
    }
    // If the members of a group are graded individually, Canvas lists the group's file once for
    // each member.
    for origin in uploads.iter_mut().filter_map(|upload| upload.handed_in.origin.as_mut()) {
        origin.is_shared = owner_counts[&origin.file_id] > 1;
    }
}

/// Chooses the uploaded file that the feedback is attached to. Canvas shows the feedback under the
/// name of this file. Returns `None` if the student only typed a text into Canvas, because a typed
/// text has no file ID.
fn feedback_origin(upload: &Upload) -> Option<Origin> {
    let files = upload.parts.iter().filter(|part| part.rank > 0);
    let file = files.max_by_key(|part| (part.attempt, can_open_as_feedback(part), part.rank))?;
    let mut origin = upload.people.first()?.to_origin();
    origin.file_id = file.rank;
    origin.file_name = harmless::line(&file.name);
    Some(origin)
}

fn can_open_as_feedback(part: &Part) -> bool {
    let extension = part.name.rsplit('.').next().unwrap_or_default();
    !NON_TEXT_EXTENSIONS.iter().any(|other| extension.eq_ignore_ascii_case(other))
}

/// Returns the file name prefix that makes Canvas deliver feedback to the `recipients`.
///
/// The prefix includes the ID of an uploaded file. If the student's submission no longer contains
/// that file, Canvas ignores the feedback and lists it as ignored.
fn feedback_prefix(recipients: &FeedbackRecipients<'_>) -> Result<String, &'static str> {
    let (origin, file) = recipients.upload.ok_or(if recipients.is_from_platform {
        "Canvas attaches feedback only to an uploaded file. If the student has uploaded a file, \
         run `grader class` again"
    } else {
        "the student has no upload on Canvas to which the feedback could be attached"
    })?;
    match PlatformId::parse_number(&origin.owner_id) {
        Some(owner) if recipients.student_ids.contains(&&owner) => {
            Ok(format!("student_{owner}_{file}_"))
        }
        Some(_) => {
            Err("the upload was made from another Canvas account, and Canvas would send the \
                 feedback to that account")
        }
        // With anonymous grading, the owner's ID is not a number but looks like `anon_xY3z1`.
        None => Ok(format!("{}_{file}_", origin.owner_id)),
    }
}
