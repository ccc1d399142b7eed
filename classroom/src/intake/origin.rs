//! The numbers under which Canvas and Moodle take feedback on an upload back.

use std::collections::BTreeMap;

use protocol::harmless;
use reports::class::{Origin, Platform};

use super::upload::{Part, Upload};

/// Endings of names under which a student's computer would not open a text.
const NO_TEXTS: [&str; 9] = ["pdf", "doc", "docx", "odt", "png", "jpg", "jpeg", "7z", "rar"];

/// Notes the origin of each upload from Canvas or Moodle.
pub(super) fn note(uploads: &mut [Upload]) {
    let mut owners = BTreeMap::<u64, usize>::new();
    for upload in uploads.iter_mut() {
        upload.handed_in.origin = of(upload).map(Box::new);
        if let Some(origin) = &upload.handed_in.origin {
            *owners.entry(origin.file_id).or_default() += 1;
        }
    }
    // Where a group's members are graded one by one, Canvas lists its file under each of them.
    for origin in uploads.iter_mut().filter_map(|upload| upload.handed_in.origin.as_mut()) {
        origin.is_shared = origin.file_id > 0 && owners[&origin.file_id] > 1;
    }
}

fn of(upload: &Upload) -> Option<Origin> {
    let (person, mut origin) = (upload.people.first()?, Origin::default());
    match upload.handed_in.platform? {
        Platform::Canvas => {
            // Canvas shows the feedback under the name of this file. A typed text has no id.
            let files = upload.parts.iter().filter(|part| part.rank > 0);
            let file = files.max_by_key(|part| (part.attempt, suits_feedback(part), part.rank))?;
            (origin.file_id, origin.file_name) = (file.rank, harmless::line(&file.name));
        }
        Platform::Moodle => {}
        _ => return None,
    }
    origin.owner_id.clone_from(&person.id);
    origin.owner = person.name.clone().unwrap_or_default();
    Some(origin)
}

fn suits_feedback(part: &Part) -> bool {
    let ending = part.name.rsplit('.').next().unwrap_or_default();
    !NO_TEXTS.iter().any(|other| ending.eq_ignore_ascii_case(other))
}
