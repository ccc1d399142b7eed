//! How a source file is shown: from the folder of its package, as its author knows it.

use std::panic::Location;
use std::path::{Component, Path};

use protocol::course::{APIS, SUITES};

/// Folders between the judge's own and the sources of a submission: what is under them, but for the
/// program's own folder, is as the submission has it.
const PROGRAMS: [&str; 2] = ["grader", "programs"];
const SOURCE: &str = "source";

/// `file` as it is shown: `src/server.rs` of a submission that was built apart,
/// `engine/labkit/src/lib.rs` of the toolkit, `my-suite/src/lib.rs` of a course, and anything else
/// as it is.
pub(crate) fn shown(file: &Path) -> &Path {
    let toolkit = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
    in_submission(file)
        .or_else(|| in_course(file))
        .or_else(|| toolkit.and_then(|toolkit| file.strip_prefix(toolkit).ok()))
        .unwrap_or(file)
}

/// Where a thread called labrt; none where the standard library did, and labrt stands in for the
/// system: the thread's stack says more then.
pub(crate) fn of_call(at: &Location<'_>) -> Option<String> {
    (!at.file().ends_with("labrt/src/os/interpose.rs")).then(|| at.to_string())
}

/// Whether `file`, as it is [`shown`], lies in `folder`, which begins with this crate's name or
/// with that of one beside it.
pub(super) fn is_in(file: &Path, folder: &str) -> bool {
    let engine = shown(Path::new(env!("CARGO_MANIFEST_DIR"))).parent();
    let below = engine.and_then(|engine| file.strip_prefix(engine).ok());
    below.is_some_and(|below| below.starts_with(folder))
}

/// Whether `file` belongs to code that judges a submission, or is lent to it.
pub(super) fn is_judges(file: &Path) -> bool {
    const BESIDE: [&str; 5] = ["contracts", "harness", "labapi", "labkit", "node"];
    let shown = shown(file);
    let part = shown.strip_prefix("labs").ok().and_then(|lab| lab.iter().nth(1));
    in_submission(file).is_none()
        && (["labrpc", "backends"].iter().any(|folder| shown.starts_with(folder))
            || in_course(file).is_some()
            || part.is_some_and(|part| part == "api" || part == "suite")
            || BESIDE.iter().any(|name| is_in(shown, name)))
}

/// Whether `place`, a `file:line:column`, is in the toolkit's own code, which a student can neither
/// read nor change.
pub(crate) fn is_toolkits(place: &str) -> bool {
    let file = Path::new(place.split(':').next().unwrap_or_default());
    let is_ours = (is_judges(file) && in_course(file).is_none()) || is_in(shown(file), "labrt");
    // The toolkit's tests stand in for submissions.
    is_ours && shown(file).iter().any(|part| part == "src")
}

/// Whether `place`, a file with or without a line, is neither ours, a course's nor Rust's own.
pub(crate) fn is_submissions(place: &str) -> bool {
    !is_toolkits(place) && in_course(Path::new(place)).is_none() && !place.contains("/library/")
}

/// The path of a course's file, from the name of its crate on.
fn in_course(file: &Path) -> Option<&Path> {
    [SUITES, APIS].iter().find_map(|folder| file.strip_prefix(folder).ok())
}

/// The path in the submission's folder: what follows `grader/programs/NAME/source`.
fn in_submission(file: &Path) -> Option<&Path> {
    let mut rest = file.components();
    while let Some(part) = rest.next() {
        let mut ahead = rest.clone();
        let is_there = part.as_os_str() == PROGRAMS[0]
            && ahead.next().is_some_and(|part| part.as_os_str() == PROGRAMS[1])
            && ahead.next().is_some_and(|part| matches!(part, Component::Normal(_)))
            && ahead.next().is_some_and(|part| part.as_os_str() == SOURCE);
        if is_there && !ahead.as_path().as_os_str().is_empty() {
            return Some(ahead.as_path());
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_submissions_file_is_shown_as_the_submission_has_it() {
        let built = "/home/me/.cache/target/grader/programs/mine-0123/source/src/deep/server.rs";
        assert_eq!(shown(Path::new(built)), Path::new("src/deep/server.rs"));
        let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/lib.rs");
        assert_eq!(shown(&own), Path::new("engine/labrt/src/lib.rs"));
        for other in ["/home/me/lab/src/server.rs", "/a/grader/programs/mine/source", "src/lib.rs"]
        {
            assert_eq!(shown(Path::new(other)), Path::new(other));
        }
        assert!(!is_judges(Path::new(built)) && !is_judges(Path::new("src/suites.rs")));
        assert!(is_judges(Path::new("engine/labkit/src/lib.rs")));
        assert!(
            is_toolkits("labrpc/src/end.rs:7:9") && is_toolkits("engine/labrt/src/time.rs:1:1")
        );
        assert!(!is_toolkits("src/server.rs:7:9") && !is_toolkits(&format!("{built}:7:9")));
    }
}
