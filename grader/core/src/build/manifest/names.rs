//! Decides which names and paths of a submission are safe to pass to the compiler.

use std::path::Path;

/// Maximum length of a name in the manifest, in characters. Names become part of file names, whose
/// length is limited.
pub(super) const MAX_NAME_LEN: usize = 64;

/// Returns whether `name` has the form of a Rust identifier. Such a name cannot be misinterpreted
/// on a command line.
pub(super) fn is_identifier(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '_';
    !name.is_empty()
        && name.len() <= MAX_NAME_LEN
        && !name.starts_with(|c: char| c.is_ascii_digit())
        && name.chars().all(is_allowed)
}

pub(super) fn is_feature_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_+.".contains(c);
    name.len() <= MAX_NAME_LEN
        && name.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_')
        && name.chars().all(is_allowed)
}

/// Maximum length of a path within a package, in bytes.
const MAX_PATH_BYTES: usize = 512;

/// Describes the rule for [plain](is_plain_path) paths. Used in error messages about a path that
/// breaks the rule.
pub(in crate::build) const PLAIN_PATH_RULE: &str = "must be UTF-8 text of at most 512 bytes, \
    without control characters. No file or folder name in the path may begin with `@` or `-`";

/// Returns whether `path` is safe to pass to tools and to print in messages. No tool can mistake
/// such a path for an option or an argument file.
pub(in crate::build) fn is_plain_path(path: &Path) -> bool {
    path.to_str().is_some_and(|text| {
        text.len() <= MAX_PATH_BYTES
            && !text.contains(char::is_control)
            && !text.split('/').any(|part| part.starts_with(['@', '-']))
    })
}
