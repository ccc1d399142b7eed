//! Recognizes errors that are caused by the sandbox, and shows the student which call was denied.

use crate::sources::Sources;

/// Lowercase fragments of the error messages with which the operating system or a language's
/// standard library reports a denied operation.
const DENIAL_PATTERNS: [&str; 10] = [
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

const SANDBOX_RULES: &str = "each server runs in a sandbox. The server can read its own folder, \
    but cannot write files, start processes or use the network. Use `save` to store state. Print \
    your log messages, and read them with `grader replay --log`";

/// Returns whether the message `error` looks like an operation that the sandbox denied.
pub(super) fn is_sandbox_denial(error: &str) -> bool {
    let error = error.to_lowercase();
    DENIAL_PATTERNS.iter().any(|pattern| error.contains(pattern))
}

/// Returns detail lines that quote the denied call and explain the sandbox rules. `location` is the
/// `FILE:LINE` of the call, if known.
pub(super) fn explain_denial(location: Option<&str>, sources: &Sources) -> Vec<String> {
    let call = location.and_then(|location| sources.line_at(location));
    let call = call.map(|code| format!("the sandbox blocked the call `{code}`"));
    call.into_iter().chain([SANDBOX_RULES.to_owned()]).collect()
}
