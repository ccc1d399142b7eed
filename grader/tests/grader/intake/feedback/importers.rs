//! Models how Canvas and Moodle distribute the files of an uploaded feedback zip to students.

use std::collections::BTreeMap;
use std::io::{Cursor, Read};

use flate2::read::GzDecoder;

use super::super::Files;

/// The feedback text that each student receives, keyed by the student's ID on the platform.
pub(super) type Inboxes = BTreeMap<u64, String>;

/// The platform's record of one submitted file.
#[derive(Clone, Debug)]
pub(super) struct Upload {
    /// The IDs of the students who own the upload. On Canvas, the first student is the submitter.
    pub(super) members: Vec<u64>,
    /// The file ID on Canvas, or the group ID on Moodle.
    pub(super) id: u64,
    /// The name of the submitted file.
    pub(super) name: String,
}

pub(super) fn unzip(bytes: &[u8]) -> Files {
    let mut zip = zip::ZipArchive::new(Cursor::new(bytes)).expect("a zip file");
    let read_entry = |index| {
        let (mut entry, mut content) = (zip.by_index(index).expect("an entry"), Vec::new());
        entry.read_to_end(&mut content).expect("its content");
        (entry.name().expect("a name").to_string(), content)
    };
    (0..zip::ZipArchive::new(Cursor::new(bytes)).expect("a zip file").len())
        .map(read_entry)
        .collect()
}

/// Returns the text that a student sees after opening a file with this `name` and `content`.
/// Archives are unpacked.
fn extract_text(name: &str, content: &[u8]) -> String {
    let mut text = String::new();
    match name.rsplit('.').next() {
        Some("zip") => {
            text.extend(unzip(content).iter().map(|(name, inner)| extract_text(name, inner)));
        }
        Some("gz") => {
            for entry in tar::Archive::new(GzDecoder::new(content)).entries().expect("a tar file") {
                entry.expect("an entry").read_to_string(&mut text).expect("a text");
            }
        }
        _ => text += str::from_utf8(content).expect("a text"),
    }
    text
}

/// Returns the prefix that Canvas puts on the downloaded files of the student or group `owner`.
///
/// Canvas first removes the underscores on both sides of a number. It then drops all characters
/// except letters, digits and underscores.
pub(super) fn canvas_name_prefix(owner: &str) -> String {
    let pieces: Vec<&str> = owner.split('_').collect();
    let (mut name, mut index) = (pieces[0].to_owned(), 1);
    while index < pieces.len() {
        let is_joined = index + 1 < pieces.len() && pieces[index].parse::<u64>().is_ok();
        name += &if is_joined {
            pieces[index..index + 2].concat()
        } else {
            ["_", pieces[index]].concat()
        };
        index += 1 + usize::from(is_joined);
    }
    name.to_lowercase().replace(|letter: char| !letter.is_alphanumeric() && letter != '_', "")
}

/// Distributes the files of a feedback zip as Canvas does. Panics on a file that Canvas would
/// ignore.
///
/// Canvas reads the first two numbers between underscores in a file name as a user ID and the ID of
/// one of that user's files. An anonymous file name instead contains an ID from `anonymous`,
/// followed by the file ID. The user's whole group receives the feedback file, under the name of
/// the submitted file.
pub(super) fn deliver_on_canvas(
    zip: &[u8],
    uploads: &[Upload],
    anonymous: &[(&str, u64)],
) -> Inboxes {
    let mut inboxes = Inboxes::new();
    for (name, content) in unzip(zip) {
        let pieces: Vec<&str> = name.split('_').filter(|piece| *piece != "LATE").collect();
        assert!(!pieces[pieces.len() - 1].starts_with("link"), "{name}");
        let numbers: Vec<u64> = pieces.iter().filter_map(|piece| piece.parse().ok()).collect();
        let (user, file) = match pieces[..] {
            ["anon", id, file, ..] => {
                let (_, user) = anonymous.iter().find(|(known, _)| *known == id).expect(&name);
                (*user, file.parse().expect(&name))
            }
            _ => (numbers[0], numbers[1]),
        };
        let is_target = |upload: &&Upload| upload.id == file && upload.members.contains(&user);
        let upload = uploads.iter().find(is_target).expect(&name);
        for member in &upload.members {
            let earlier = inboxes.insert(*member, extract_text(&upload.name, &content));
            assert!(earlier.is_none(), "{member} gets two comments");
        }
    }
    inboxes
}

/// Distributes the files of a feedback zip as Moodle does.
///
/// Moodle splits a file name at its first four underscores. The parts are the owner's name, a
/// number, the two parts of a plugin name, and the original file name.
///
/// `audiences` maps each number to the students who receive the file. Newer Moodle versions use
/// group IDs for group assignments. In all other cases, the number is a participant ID. Files with
/// an unknown number are ignored.
pub(super) fn deliver_on_moodle(zip: &[u8], audiences: &BTreeMap<u64, Vec<u64>>) -> Inboxes {
    let mut inboxes = Inboxes::new();
    for (name, content) in unzip(zip) {
        let pieces: Vec<&str> = name.splitn(5, '_').collect();
        let [_, number, "assignfeedback" | "assignsubmission", "file", file] = pieces[..] else {
            panic!("Moodle ignores {name}")
        };
        for member in audiences.get(&number.parse().expect(&name)).into_iter().flatten() {
            *inboxes.entry(*member).or_default() += &extract_text(file, &content);
        }
    }
    inboxes
}

/// Imports the worksheet `lines` into `comments` as Moodle does. If the worksheet has a
/// `Feedback comments` column, the comment of each listed participant is replaced.
pub(super) fn import_comments(lines: &[Vec<String>], comments: &mut BTreeMap<u64, String>) {
    let Some(column) = lines[0].iter().position(|heading| heading == "Feedback comments") else {
        return;
    };
    for line in &lines[1..] {
        let number = line[0]["Participant ".len()..].parse().expect("a number");
        comments.insert(number, line[column].clone());
    }
}
