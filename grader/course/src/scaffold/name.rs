//! Chooses and validates the name of a new package.

use std::path::Path;

use crate::exit::{Result, Stop};

/// Words that cargo or Rust reserves, separated by spaces.
const RESERVED_WORDS: &str = "abstract alloc as async await become box break const continue core \
                     crate do dyn else enum extern false final fn for gen if impl in let loop \
                     macro match mod move mut override priv proc_macro pub ref return self static \
                     std struct super test trait true try type typeof unsafe unsized use virtual \
                     where while yield";

/// Names that a new package must not have: the crates that a submission is linked with, and the
/// crate name under which the grader builds a submission.
const RESERVED_CRATE_NAMES: &str = "bank_api bank_suite confine contracts grader harness inputs \
                      json_lines kv_api kv_suite labapi labkit labrpc labrt linearizability \
                      mapreduce_api mapreduce_suite node protocol raft_api raft_checkers \
                      raft_suite raft_suite_core raft_trace reports runner scenario \
                      shared_features style submission submission_deps labtest weather_api \
                      weather_suite";

/// Returns the name for the package in the folder `path`. If `explicit` is `None`, the name is
/// derived from the folder's name.
///
/// # Errors
/// Returns a one-line error that explains why the name is invalid and how to choose another name.
pub fn package_name(explicit: Option<&str>, path: &Path) -> Result<String> {
    let folder = path.file_name().map(|name| name.to_string_lossy().into_owned());
    let name = explicit.map_or_else(|| sanitize(&folder.unwrap_or_default()), str::to_owned);
    match rejection_reason(&name) {
        None => Ok(name),
        Some(reason) => {
            let hint =
                if explicit.is_some() { "" } else { ". Choose a different name with `--name`" };
            Err(Stop::usage(format!("cannot use `{name}` as a package name: {reason}{hint}")))
        }
    }
}

/// Converts a folder name to lowercase, and replaces the characters that a package name cannot
/// contain with `-`.
fn sanitize(folder: &str) -> String {
    let letter = |c: char| {
        let c = c.to_ascii_lowercase();
        if c.is_ascii_alphanumeric() || c == '_' { c } else { '-' }
    };
    folder.chars().map(letter).collect::<String>().trim_matches('-').to_owned()
}

fn reserved_names() -> impl Iterator<Item = &'static str> {
    RESERVED_WORDS.split_whitespace().chain(RESERVED_CRATE_NAMES.split_whitespace())
}

/// Returns the reason why `name` is not a valid package name, or `None` if it is valid.
fn rejection_reason(name: &str) -> Option<&'static str> {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '_';
    let library = name.replace('-', "_");
    if !name.starts_with(|c: char| c.is_ascii_lowercase()) {
        Some("the name must start with a lowercase letter (a to z)")
    } else if !name.chars().all(is_allowed) {
        Some("the name may contain only lowercase letters (a to z), digits, `-` and `_`")
    } else if reserved_names().any(|reserved| reserved == library) {
        Some("the name is reserved by Rust, cargo or the toolkit")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn name(explicit: Option<&str>, path: &str) -> Result<String, String> {
        package_name(explicit, Path::new(path)).map_err(|stop| stop.message)
    }

    #[test]
    fn package_name_defaults_to_the_normalized_folder_name() {
        assert_eq!(name(None, "labs/My Raft"), Ok("my-raft".to_owned()));
        assert_eq!(name(Some("other"), "labs/my raft"), Ok("other".to_owned()));
    }

    #[test]
    fn invalid_package_name_is_rejected_with_a_reason() {
        let digit = "cannot use `385-raft` as a package name: the name must start with a lowercase \
                     letter (a to z). Choose a different name with `--name`";
        assert_eq!(name(None, "385 raft"), Err(digit.to_owned()));
        assert!(name(None, "harness").is_err());
        assert!(name(None, "..").is_err());
        assert!(name(None, "Ελλάδα").is_err());
        assert!(
            name(Some("A"), "x")
                .is_err_and(|message| message.ends_with("a lowercase letter (a to z)"))
        );
    }

    proptest! {
        #[test]
        fn package_name_derived_from_a_folder_name_is_always_valid(folder in ".{0,20}") {
            if let Ok(name) = name(None, &folder) {
                prop_assert_eq!(rejection_reason(&name), None);
                prop_assert!(!name.is_empty() && name.is_ascii());
            }
        }
    }
}
