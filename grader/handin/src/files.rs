//! Helpers for making paths absolute, creating safe folder names and decoding text files.

use std::path::{Path, PathBuf};

use encoding_rs::{Encoding, UTF_8, UTF_16LE, WINDOWS_1252};
use xxhash_rust::xxh3::xxh3_64;

/// Makes `path` absolute. Reports use absolute paths, so that a replay works from any folder.
pub fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Maximum number of bytes of a submission ID that are used in a folder name. File systems allow
/// names of 255 bytes.
const MAX_NAME_BYTES: usize = 120;

/// Returns the folder name for the submission `id`. This is the ID itself if it is a safe name, and
/// otherwise a sanitized ID followed by a hash.
pub fn folder_name(id: &str) -> String {
    let is_safe = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | ' ');
    let mut name: String = id.chars().map(|c| if is_safe(c) { c } else { '-' }).collect();
    name.truncate(name.floor_char_boundary(MAX_NAME_BYTES));
    let name = name.trim_matches(['.', ' ', '-']).to_owned();
    // Append a hash if sanitizing changed the ID, because two IDs could get the same name. Also
    // append a hash if the ID already ends like a hash, because the ID could equal another
    // submission's folder name.
    if name == id && !id.is_empty() && !ends_in_hash(id) {
        return name;
    }
    format!("{name}-{:016x}", xxh3_64(id.as_bytes()))
}

/// Returns whether `name` ends in a hyphen and 16 hexadecimal digits, like the hash that
/// `folder_name` appends.
fn ends_in_hash(name: &str) -> bool {
    name.rsplit_once('-').is_some_and(|(_, suffix)| {
        suffix.len() == 16 && suffix.bytes().all(|byte| byte.is_ascii_hexdigit())
    })
}

/// Decodes a text file as UTF-8, or as UTF-16 in the form that Windows writes. Any other content is
/// decoded as Windows-1252.
///
/// Returns the text, and a flag that is `true` if Windows-1252 was used as a guess.
pub fn decoded(bytes: &[u8]) -> (String, bool) {
    let encoding = match bytes {
        [1..=255, 0, 1..=255, 0, ..] => UTF_16LE,
        _ if Encoding::for_bom(bytes).is_some() => UTF_8,
        _ => match str::from_utf8(bytes) {
            Ok(text) => return (text.to_owned(), false),
            Err(_) => WINDOWS_1252,
        },
    };
    // If the bytes start with a byte order mark, `decode` follows that mark instead of `encoding`.
    (encoding.decode(bytes).0.into_owned(), encoding == WINDOWS_1252)
}
