//! Shortens the paths of source files for display, and determines whose code a file contains.

use std::panic::Location;
use std::path::{Component, Path};

use protocol::course::{APIS, SUITES};

/// The first two components of `grader/programs/NAME/source`, the folder in which a submission's
/// sources are built. Below `source`, the paths are the same as in the submission.
const PROGRAMS_FOLDERS: [&str; 2] = ["grader", "programs"];
const SOURCE_FOLDER: &str = "source";

/// Returns the path of `file` as it is shown to users.
///
/// - A file of a separately built submission becomes `src/server.rs`, for example.
/// - A file of the toolkit becomes `engine/labkit/src/lib.rs`.
/// - A file of a course becomes `my-suite/src/lib.rs`.
/// - Any other path is returned unchanged.
pub(crate) fn display_path(file: &Path) -> &Path {
    let toolkit = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
    path_in_submission(file)
        .or_else(|| path_in_course(file))
        .or_else(|| toolkit.and_then(|toolkit| file.strip_prefix(toolkit).ok()))
        .unwrap_or(file)
}

/// Formats the source location at which a thread called labrt. Returns `None` if the call came from
/// the standard library through an intercepted C function. The thread's backtrace is more useful in
/// that case.
pub(crate) fn format_call_site(location: &Location<'_>) -> Option<String> {
    (!location.file().ends_with("labrt/src/os/interpose.rs")).then(|| location.to_string())
}

/// Shortens a location of the form `file:line:column` to `file:line`.
pub(crate) fn without_column(location: &str) -> &str {
    location.rsplit_once(':').map_or(location, |(file_and_line, _)| file_and_line)
}

/// Returns whether `file`, a result of [`display_path`], is inside `folder`. `folder` is relative
/// to the `engine` folder, so it starts with a crate name such as `labrt`.
pub(super) fn is_in_engine_folder(file: &Path, folder: &str) -> bool {
    let engine = display_path(Path::new(env!("CARGO_MANIFEST_DIR"))).parent();
    let relative = engine.and_then(|engine| file.strip_prefix(engine).ok());
    relative.is_some_and(|relative| relative.starts_with(folder))
}

/// Returns whether `file` belongs to the code that tests a submission, or to a library that the
/// toolkit provides to the submission.
pub(super) fn is_judge_code(file: &Path) -> bool {
    const JUDGE_CRATES: [&str; 4] = ["contracts", "labapi", "labkit", "node"];
    let short_path = display_path(file);
    let lab_crate = short_path.strip_prefix("labs").ok().and_then(|lab| lab.iter().nth(1));
    path_in_submission(file).is_none()
        && (["labrpc", "labs/harness"].iter().any(|folder| short_path.starts_with(folder))
            || path_in_course(file).is_some()
            || lab_crate.is_some_and(|lab_crate| lab_crate == "api" || lab_crate == "suite")
            || JUDGE_CRATES.iter().any(|name| is_in_engine_folder(short_path, name)))
}

/// Returns whether `location` (`file:line:column`) is in the toolkit's own code, which a student
/// cannot change.
pub(crate) fn is_toolkit_code(location: &str) -> bool {
    let file = Path::new(location.split(':').next().unwrap_or_default());
    let is_in_toolkit = (is_judge_code(file) && path_in_course(file).is_none())
        || is_in_engine_folder(display_path(file), "labrt");
    // Require a `src` folder in the path. The toolkit's own tests act as submissions, so they must
    // not count as toolkit code.
    is_in_toolkit && display_path(file).iter().any(|part| part == "src")
}

/// Returns whether `location` is in the submission, which means outside the toolkit, the course and
/// the standard library. `location` is a file path with an optional line number.
pub(crate) fn is_submission_code(location: &str) -> bool {
    !is_toolkit_code(location)
        && path_in_course(Path::new(location)).is_none()
        && !location.contains("/library/")
}

/// Returns the path of a course's source file, starting with the name of its crate. Returns `None`
/// if `file` does not belong to a course.
fn path_in_course(file: &Path) -> Option<&Path> {
    [SUITES, APIS].iter().find_map(|folder| file.strip_prefix(folder).ok())
}

/// Returns the path of `file` relative to the submission's folder, which is the part after
/// `grader/programs/NAME/source`. Returns `None` if `file` is not in such a folder.
fn path_in_submission(file: &Path) -> Option<&Path> {
    let mut rest = file.components();
    while let Some(part) = rest.next() {
        let mut lookahead = rest.clone();
        let is_match = part.as_os_str() == PROGRAMS_FOLDERS[0]
            && lookahead.next().is_some_and(|part| part.as_os_str() == PROGRAMS_FOLDERS[1])
            && lookahead.next().is_some_and(|part| matches!(part, Component::Normal(_)))
            && lookahead.next().is_some_and(|part| part.as_os_str() == SOURCE_FOLDER);
        if is_match && !lookahead.as_path().as_os_str().is_empty() {
            return Some(lookahead.as_path());
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn source_path_is_displayed_relative_to_the_submission_folder() {
        let built_file =
            "/home/me/.cache/target/grader/programs/mine-0123/source/src/deep/server.rs";
        assert_eq!(display_path(Path::new(built_file)), Path::new("src/deep/server.rs"));
        let runtime_file = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/lib.rs");
        assert_eq!(display_path(&runtime_file), Path::new("engine/labrt/src/lib.rs"));
        for other in ["/home/me/lab/src/server.rs", "/a/grader/programs/mine/source", "src/lib.rs"]
        {
            assert_eq!(display_path(Path::new(other)), Path::new(other));
        }
        assert!(
            !is_judge_code(Path::new(built_file)) && !is_judge_code(Path::new("src/suites.rs"))
        );
        assert!(is_judge_code(Path::new("engine/labkit/src/lib.rs")));
        assert!(
            is_toolkit_code("labrpc/src/end.rs:7:9")
                && is_toolkit_code("engine/labrt/src/time.rs:1:1")
        );
        assert!(
            !is_toolkit_code("src/server.rs:7:9") && !is_toolkit_code(&format!("{built_file}:7:9"))
        );
    }
}
