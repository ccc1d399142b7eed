//! Stored identifiers. **The strings in this module are never shown, and must never change.**
//!
//! Graded classes contain these strings, or hashes of them. Many look like messages, because
//! earlier releases used a message as the key. See `class_ledger::stored_keys`.

use std::fmt::Display;

use class_ledger::stored_keys::name_list;

/// Identifies the owner of an upload in the ID of a question.
pub(crate) fn author(id: &str, name: Option<&str>) -> String {
    name.map_or_else(|| id.to_owned(), |name| format!("{id} ({name})"))
}

// The following keys are used as `Doubt::problem_key` and `Choice::key`.

pub(crate) const SEVERAL_SUBMISSIONS: &str =
    "It has several submissions that differ: which one counts?";

pub(crate) fn several_files(count: usize, name: &str) -> String {
    format!("It has {count} files that were called `{name}`: which one counts?")
}

pub(crate) fn several_packages(count: usize) -> String {
    format!("It has {count} packages: which one counts?")
}

pub(crate) fn unreadable_upload(refusal_key: &str) -> String {
    format!("{refusal_key}: does the score stand? If not, unpack it yourself after --repair.")
}

/// The reason why an upload may contain work that is not tested.
#[derive(Clone, Copy)]
pub(crate) enum UntestedProblem {
    OverwrittenFiles,
    FilesBesideWork,
    FilesWithoutWork,
    SkippedEntries,
    HiddenAttempts(reports::class::Platform),
}

pub(crate) fn untested(problem: UntestedProblem, file_names: &[&str]) -> String {
    let quoted = quote_each(file_names);
    let quoted: Vec<&str> = quoted.iter().map(String::as_str).collect();
    let files = name_list(&quoted).unwrap_or_default();
    match problem {
        UntestedProblem::OverwrittenFiles => format!(
            "The student wrote code in {files}, but your folder of tests replaces that: does the \
             score stand? If not, take yours out, and grade into another --out."
        ),
        UntestedProblem::FilesBesideWork => format!(
            "It has {files}, which could be work and is not tested: does the score stand? If not, \
             choose what is tested, or use --repair."
        ),
        UntestedProblem::FilesWithoutWork => format!(
            "No work was found in it, but it has {files}: is it worth nothing? If not, choose what \
             is tested, or use --repair."
        ),
        UntestedProblem::SkippedEntries => {
            "No work was found in it, but some entries were not unpacked: is it worth nothing?"
                .to_owned()
        }
        UntestedProblem::HiddenAttempts(platform) => format!(
            "No work was found in it, but {platform:?}'s download has only the last attempt: is \
             there none in an earlier one? If there is, add its files to the download."
        ),
    }
}

/// Returns the key for an alternative version of a student's package. In this version, the files
/// named in `replacements` replace the files named in `tested`. For example, `raft_old.py` may
/// replace `raft.py`.
pub(crate) fn version(replacements: &[&str], tested: &[String]) -> String {
    protocol::harmless::line(&format!(
        "{} in place of the package's {}",
        quote_each(replacements).join(", "),
        quote_each(tested).join(", ")
    ))
}

pub(crate) fn version_choice(version_key: &str) -> String {
    format!("test {version_key}")
}

fn quote_each(names: &[impl Display]) -> Vec<String> {
    names.iter().map(|name| format!("`{name}`")).collect()
}

// The following keys are used as `Refusal::key`, and in the IDs of questions about a `Refusal`.

pub(crate) const NOT_UNPACKED: &str = "not unpacked";
pub(crate) const UNKNOWN_FORMAT: &str = "is no zip or tar.gz file";
pub(crate) const ENCRYPTED: &str = "has a password";
pub(crate) const WRONG_SIZE: &str = "a file has another size than its header says";

pub(crate) fn refused_file(name: &str, refusal_key: &str) -> String {
    format!("`{name}` {refusal_key}")
}

pub(crate) fn damaged(cause: &str) -> String {
    format!("cannot be unpacked ({cause})")
}

pub(crate) fn too_many_bytes(max_bytes: u64) -> String {
    format!("unpacks to more than {} GiB", max_bytes >> 30)
}

pub(crate) fn too_many_files(max_files: u64) -> String {
    format!("unpacks to more than {max_files} files")
}

pub(crate) fn invalid_name(quoted_name: &str, error: &std::io::Error) -> String {
    format!("has {quoted_name}, which cannot be made ({error})")
}

pub(crate) fn folders_too_deep(max_depth: usize) -> String {
    format!("has more than {max_depth} folders in each other")
}

pub(crate) fn archives_too_deep(max_nesting: usize) -> String {
    format!("there are more than {max_nesting} archives inside of each other")
}

pub(crate) fn too_many_archives(max_archives: usize) -> String {
    format!("there are more than {max_archives} archives")
}

pub(crate) fn missing_folder(folder: &str) -> String {
    format!("the export has no folder {folder}")
}

/// Returns an ID for a student who has no ID or name in the student list. `line` is the student's
/// line number in the list.
pub(crate) fn unnamed_student(line: impl Display) -> String {
    format!("line {line}")
}
