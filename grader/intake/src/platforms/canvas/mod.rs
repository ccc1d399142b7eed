//! Canvas. Its download has each student's last attempt, with a mark on late ones and no times.

mod gradebook;
mod names;

use std::collections::BTreeMap;

use protocol::harmless;
use reports::class::{self, Origin};

use crate::platform::{Addressee, GroupIds, Identity, Importer, Platform};
use crate::table::column::Column;
use crate::upload::{Part, Upload};

pub(super) static PLATFORM: Platform = Platform {
    id: class::Platform::Canvas,
    read_name: names::read,
    check_names: names::check,
    identity: Identity::Number(Column::Id),
    group_ids: GroupIds::OfMember,
    hides_attempts: true,
    test_accounts: &["studenttest", "teststudent"],
    note_origins,
    importer: Some(Importer {
        name: "canvas",
        platform: class::Platform::Canvas,
        feedback_button: "Re-Upload Submissions",
        lists_all_assignments: true,
        comment_column: None,
        takes_bonus: true,
        may_skip_zero: false,
        renames_feedback: true,
        is_own_list: gradebook::is_gradebook,
        sheet: gradebook::sheet,
        upload_number: |origin| Some(origin.file_id),
        address,
    }),
    ..Platform::PLAIN
};

/// Endings of names under which a student's computer would not open a text.
const NO_TEXTS: [&str; 9] = ["pdf", "doc", "docx", "odt", "png", "jpg", "jpeg", "7z", "rar"];

fn note_origins(uploads: &mut [&mut Upload]) {
    let mut owners = BTreeMap::<u64, usize>::new();
    for upload in uploads.iter_mut() {
        upload.handed_in.origin = origin(upload).map(Box::new);
        if let Some(origin) = &upload.handed_in.origin {
            *owners.entry(origin.file_id).or_default() += 1;
        }
    }
    // Where a group's members are graded one by one, Canvas lists its file under each of them.
    for origin in uploads.iter_mut().filter_map(|upload| upload.handed_in.origin.as_mut()) {
        origin.is_shared = owners[&origin.file_id] > 1;
    }
}

/// The file under whose name Canvas will show the feedback. A typed text has no id.
fn origin(upload: &Upload) -> Option<Origin> {
    let files = upload.parts.iter().filter(|part| part.rank > 0);
    let file = files.max_by_key(|part| (part.attempt, suits_feedback(part), part.rank))?;
    let mut origin = upload.people.first()?.as_origin();
    origin.file_id = file.rank;
    origin.file_name = harmless::line(&file.name);
    Some(origin)
}

fn suits_feedback(part: &Part) -> bool {
    let ending = part.name.rsplit('.').next().unwrap_or_default();
    !NO_TEXTS.iter().any(|other| ending.eq_ignore_ascii_case(other))
}

/// Canvas ignores, and lists, feedback on a file that the student's submission no longer has.
fn address(to: &Addressee<'_>) -> Result<String, &'static str> {
    let (origin, file) = to.upload.ok_or(if to.is_from_platform {
        "Canvas needs an uploaded file; if there is one, run `grader class` again"
    } else {
        "Canvas takes it only for a file in its download"
    })?;
    match origin.owner_id.parse::<u64>() {
        Ok(owner) if to.members.contains(&owner) => Ok(format!("student_{owner}_{file}_")),
        Ok(_) => Err("Canvas would give it to the account that handed in"),
        // The id under anonymous grading: `anon_xY3z1`.
        Err(_) => Ok(format!("{}_{file}_", origin.owner_id)),
    }
}
