//! Models of the rules by which Canvas and Moodle hand out the files of a zip.

use std::collections::BTreeMap;
use std::io::{Cursor, Read};

use flate2::read::GzDecoder;

use super::super::Files;

/// The text of all that each student gets, by the platform's number for the student.
pub(super) type Inboxes = BTreeMap<u64, String>;

/// One upload, as the platform knows it.
#[derive(Clone, Debug)]
pub(super) struct Upload {
    /// The numbers of its students. On Canvas, the first has handed in.
    pub(super) members: Vec<u64>,
    /// Canvas's id of the file, or Moodle's of the group.
    pub(super) id: u64,
    /// The name of the file.
    pub(super) name: String,
}

pub(super) fn unzip(bytes: &[u8]) -> Files {
    let mut zip = zip::ZipArchive::new(Cursor::new(bytes)).expect("a zip file");
    let entry = |at| {
        let (mut entry, mut content) = (zip.by_index(at).expect("an entry"), Vec::new());
        entry.read_to_end(&mut content).expect("its content");
        (entry.name().expect("a name").to_string(), content)
    };
    (0..zip::ZipArchive::new(Cursor::new(bytes)).expect("a zip file").len()).map(entry).collect()
}

/// All that a student reads who opens `content` as a file called `name`.
fn open(name: &str, content: &[u8]) -> String {
    let mut text = String::new();
    match name.rsplit('.').next() {
        Some("zip") => text.extend(unzip(content).iter().map(|(name, inner)| open(name, inner))),
        Some("gz") => {
            for entry in tar::Archive::new(GzDecoder::new(content)).entries().expect("a tar file") {
                entry.expect("an entry").read_to_string(&mut text).expect("a text");
            }
        }
        _ => text += str::from_utf8(content).expect("a text"),
    }
    text
}

/// The beginning of a name in Canvas's download. Canvas joins a number between underscores to its
/// neighbours, and only then drops all but letters, digits and underscores.
pub(super) fn on_canvas(owner: &str) -> String {
    let pieces: Vec<&str> = owner.split('_').collect();
    let (mut name, mut at) = (pieces[0].to_owned(), 1);
    while at < pieces.len() {
        let is_joined = at + 1 < pieces.len() && pieces[at].parse::<u64>().is_ok();
        name += &if is_joined { pieces[at..at + 2].concat() } else { ["_", pieces[at]].concat() };
        at += 1 + usize::from(is_joined);
    }
    name.to_lowercase().replace(|letter: char| !letter.is_alphanumeric() && letter != '_', "")
}

/// Canvas takes the first two numbers between underscores for a user and one of that user's files,
/// or else an id in `anonymous` and the number behind it. The user's whole group gets the file,
/// under the name of the one that was handed in. Canvas would ignore a file for which this panics.
pub(super) fn canvas(zip: &[u8], uploads: &[Upload], anonymous: &[(&str, u64)]) -> Inboxes {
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
        let is_meant = |upload: &&Upload| upload.id == file && upload.members.contains(&user);
        let upload = uploads.iter().find(is_meant).expect(&name);
        for member in &upload.members {
            let earlier = inboxes.insert(*member, open(&upload.name, &content));
            assert!(earlier.is_none(), "{member} gets two comments");
        }
    }
    inboxes
}

/// Moodle cuts a name at its first four underscores, into a name, a number, the two parts of a
/// plugin's name, and the file's name. `audiences` are the students behind each number: newer
/// versions number the groups of an assignment for groups, and all others the participants. A file
/// with any other number is ignored.
pub(super) fn moodle(zip: &[u8], audiences: &BTreeMap<u64, Vec<u64>>) -> Inboxes {
    let mut inboxes = Inboxes::new();
    for (name, content) in unzip(zip) {
        let pieces: Vec<&str> = name.splitn(5, '_').collect();
        let [_, number, "assignfeedback" | "assignsubmission", "file", file] = pieces[..] else {
            panic!("Moodle ignores {name}")
        };
        for member in audiences.get(&number.parse().expect(&name)).into_iter().flatten() {
            *inboxes.entry(*member).or_default() += &open(file, &content);
        }
    }
    inboxes
}

/// Moodle replaces the comment of each participant who has a line, if the worksheet has the column.
pub(super) fn import_comments(lines: &[Vec<String>], comments: &mut BTreeMap<u64, String>) {
    let Some(column) = lines[0].iter().position(|it| it == "Feedback comments") else { return };
    for line in &lines[1..] {
        let number = line[0]["Participant ".len()..].parse().expect("a number");
        comments.insert(number, line[column].clone());
    }
}
