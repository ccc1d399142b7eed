//! Defines the supported course platforms. See "Adding a course platform" in CONTRIBUTING.md.

mod canvas;
mod gradescope;
mod moodle;
pub mod pattern;

use class_late_work::time::Moment;
use class_ledger::policy::SubmissionStatus;
use reports::class::{self, HandedIn};

use crate::file_name::ParsedName;
use crate::platform::CellsByHeading;
pub use crate::platform::{Importer, Platform};
pub(crate) use canvas::gradebook::title as canvas_title;

/// All supported platforms. If two platforms can parse the same file name, the first platform in
/// this list is used.
pub(crate) static ALL: [&Platform; 4] =
    [&moodle::PLATFORM, &canvas::PLATFORM, &gradescope::PLATFORM, &pattern::PLATFORM];

/// Returns the importers of all platforms that can import grades, sorted by name.
pub fn importers() -> Vec<&'static Importer> {
    let mut importers: Vec<_> =
        ALL.iter().filter_map(|platform| platform.importer.as_ref()).collect();
    importers.sort_by_key(|importer| importer.name);
    importers
}

/// Returns the importer of the platform `id`.
///
/// # Panics
/// Panics if the platform is not in [`ALL`], or has no importer. Call this function in a `const`
/// block, so that the compiler reports either mistake.
pub const fn importer(id: class::Platform) -> &'static Importer {
    let mut index = 0;
    while ALL[index].id as u8 != id as u8 {
        index += 1;
        assert!(index < ALL.len(), "the platform is missing from `platforms::ALL`");
    }
    ALL[index].importer.as_ref().expect("the platform has no importer")
}

/// Parses the submission status and the extended deadline from a student's `cells` in the student
/// list. Returns `None` if the list is not from a platform that provides a status.
pub(crate) fn status(cells: &CellsByHeading) -> Option<(SubmissionStatus, Option<Moment>)> {
    ALL.iter().find_map(|platform| (platform.parse_status)(cells))
}

/// Returns the platform that an upload came from, according to its `handed_in` metadata.
pub(crate) fn for_upload(handed_in: &HandedIn) -> Option<&'static Platform> {
    ALL.iter().copied().find(|platform| Some(platform.id) == handed_in.platform)
}

/// Parses a file or folder `name`. Returns `None` if no platform could have generated the name.
pub(crate) fn parse_name(name: &str) -> Option<ParsedName> {
    ALL.iter().find_map(|platform| (platform.parse_name)(name))
}

/// Returns `true` if `name` is the name of a platform's index file, which describes the uploads in
/// a download.
pub(crate) fn is_index_file(name: &str) -> bool {
    ALL.iter().any(|platform| platform.index_file.as_ref().is_some_and(|index| index.name == name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::platform::{ListHints, NamedItem};

    #[test]
    fn parser_extracts_the_student_from_canvas_and_moodle_file_names() {
        for (name, expected) in [
            ("leeann_501_9001_lab_3_1_a.zip", "Canvas leeann 501 false 9001 lab_3_1_a.zip"),
            ("müllerjo_LATE_502_9002_lib-1.rs", "Canvas müllerjo 502 true 9002 lib-1.rs"),
            ("team_2_503_9002_lib.rs", "Canvas team_2 503 false 9002 lib.rs"),
            ("team_2_LATE_503_9002_lib.rs", "Canvas team_2 503 true 9002 lib.rs"),
            ("leeann_501_9001_2026_lab.zip", "Canvas leeann 501 false 9001 2026_lab.zip"),
            ("leeann_501_9001_text.html", "Canvas leeann 501 false 9001 text.html"),
            ("team3_77_text.html", "Canvas team3 77 false 0 text.html"),
            ("LATE_anon_xY3z1_9003_a.zip", "Canvas  anon_xY3z1 true 9003 a.zip"),
            ("Ann Lee_12_assignsubmission_file_", "Moodle Ann Lee 12 false 0 file"),
            ("Ann Lee_12_assignsubmission_onlinetext", "Moodle Ann Lee 12 false 0 onlinetext"),
            ("Ann Lee_12_assignsubmission_file_a_b.zip", "Moodle Ann Lee 12 false 0 a_b.zip"),
            ("ann_lab_3.zip", ""),
            ("Lee_2026_12_raft.zip", ""),
        ] {
            let actual = parse_name(name).map(|parsed| {
                let mut items = [NamedItem { parsed: Some(parsed), is_folder: false }];
                for platform in ALL {
                    (platform.check_names)(&mut items, &ListHints::default());
                }
                let ParsedName { platform, owner, user_id, is_late, file_id, original, .. } =
                    items[0].parsed.clone().expect("kept");
                let (is_late, rank) = (is_late == Some(true), file_id.unwrap_or(0));
                let owner = owner.unwrap_or_default();
                format!("{platform} {owner} {user_id} {is_late} {rank} {original}")
            });
            assert_eq!(actual.unwrap_or_default(), expected);
        }
    }
}
