//! Moodle. Its download has no times, and its grading worksheet has them.

mod status;
mod worksheet;

use std::sync::LazyLock;

use regex_lite::Regex;
use reports::class;

use crate::file_name::{FileName, regex};
use crate::platform::{Addressee, GroupIds, Identity, Importer, Platform};
use crate::table::column::Column;
use crate::upload::Upload;

pub(super) static PLATFORM: Platform = Platform {
    id: class::Platform::Moodle,
    read_name,
    identity: Identity::Number(Column::Identifier),
    group_ids: GroupIds::Own,
    note_origins,
    read_status: status::read,
    importer: Some(Importer {
        name: "moodle",
        platform: class::Platform::Moodle,
        feedback_button: "Upload multiple feedback files in a zip",
        lists_all_assignments: false,
        comment_column: Some(worksheet::COMMENTS),
        takes_bonus: false,
        // Moodle's mod/assign/feedback/offline/locallib.php at 0bd8f1fd takes 0 for no change.
        may_skip_zero: true,
        renames_feedback: false,
        is_own_list: worksheet::is_worksheet,
        sheet: worksheet::sheet,
        upload_number: |origin| origin.owner_id.parse().ok(),
        address,
    }),
    ..Platform::PLAIN
};

/// `Name_ID_assignsubmission_file`, with a `_` behind it in older versions, and then the file's own
/// name unless the download has folders.
static NAME: LazyLock<Regex> =
    LazyLock::new(|| regex(r"^(.*)_(\d+)_+assignsubmission_([a-z0-9]+)(?:_(.*))?$"));

fn read_name(name: &str) -> Option<FileName> {
    let found = name.contains("_assignsubmission_").then(|| NAME.captures(name))??;
    let original = found.get(4).filter(|name| !name.is_empty()).or(found.get(3))?;
    Some(FileName {
        owner: Some(found[1].to_owned()),
        user: found[2].to_owned(),
        original: original.as_str().to_owned(),
        ..FileName::of(class::Platform::Moodle)
    })
}

fn note_origins(uploads: &mut [&mut Upload]) {
    for upload in uploads {
        upload.handed_in.origin = upload.people.first().map(|person| Box::new(person.as_origin()));
    }
}

fn address(to: &Addressee<'_>) -> Result<String, &'static str> {
    let number = match to.upload {
        Some((_, number)) => number,
        None if to.has_groups => {
            return Err("with groups, Moodle takes it only for an upload in its download");
        }
        None => to.members[0],
    };
    Ok(format!("Participant_{number}_assignfeedback_file_"))
}
