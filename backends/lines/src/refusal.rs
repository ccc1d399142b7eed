//! Recognises an error that the sandbox has caused, and names the student's call.

use crate::sources::Sources;

/// The words, in lower case, with which the system or a language's library reports a refusal.
const WORDS: [&str; 10] = [
    "permission denied",
    "operation not permitted",
    "read-only file system",
    "accessdenied",
    "no usable temporary directory",
    "unable to open database file",
    "gaierror",
    "failure in name resolution",
    "unknownhostexception",
    "cannot run program",
];

const RULES: &str = "a server runs in a sandbox: it can read its own folder, but it cannot write \
                     files, start processes or use the network. Print in place of a log file, and \
                     read it with `grader replay --log`. Keep state with `save`";

/// Whether `error` reads like a refusal.
pub(super) fn is_refusal(error: &str) -> bool {
    let error = error.to_lowercase();
    WORDS.iter().any(|words| error.contains(words))
}

/// Returns the lines that explain a refusal at `place`, which is `FILE:LINE` if it is known.
pub(super) fn explain(place: Option<&str>, sources: &Sources) -> Vec<String> {
    let call = place.and_then(|place| sources.line(place));
    let call = call.map(|code| format!("the sandbox refused `{code}`"));
    call.into_iter().chain([RULES.to_owned()]).collect()
}
