//! Names of folders, and text as people save it.

use std::path::{Path, PathBuf};

use encoding_rs::{Encoding, UTF_8, UTF_16LE, WINDOWS_1252};
use xxhash_rust::xxh3::xxh3_64;

/// Makes `path` absolute. Reports name paths so, that a replay works from anywhere.
pub fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Bytes of a folder's name, as far as it is the submission's. File systems take 255.
const MAX_NAME: usize = 120;

/// The name of the folder for a submission: its id, as far as that makes a good one.
pub fn folder_name(id: &str) -> String {
    let good = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | ' ');
    let mut name: String = id.chars().map(|c| if good(c) { c } else { '-' }).collect();
    name.truncate(name.floor_char_boundary(MAX_NAME));
    let name = name.trim_matches(['.', ' ', '-']).to_owned();
    // What was changed might have become another's; and so might what looks as if it were
    // changed.
    if name == id && !id.is_empty() && !ends_in_hash(id) {
        return name;
    }
    format!("{name}-{:016x}", xxh3_64(id.as_bytes()))
}

/// Whether `name` looks like one that ends in a hash.
fn ends_in_hash(name: &str) -> bool {
    name.rsplit_once('-')
        .is_some_and(|(_, end)| end.len() == 16 && end.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// The text of a file that a person saved: UTF-8, or UTF-16 as Windows writes it. Anything else is
/// read as Windows-1252, and the flag says that this is a guess.
pub fn decoded(bytes: &[u8]) -> (String, bool) {
    let encoding = match bytes {
        [1..=255, 0, 1..=255, 0, ..] => UTF_16LE,
        _ if Encoding::for_bom(bytes).is_some() => UTF_8,
        _ => match str::from_utf8(bytes) {
            Ok(text) => return (text.to_owned(), false),
            Err(_) => WINDOWS_1252,
        },
    };
    // A mark at the beginning overrules the encoding.
    (encoding.decode(bytes).0.into_owned(), encoding == WINDOWS_1252)
}
