//! The course platforms. To add one, write its module and name it in [`ALL`]. If it imports grades,
//! `--export` also needs its name as a value.

mod canvas;
mod gradescope;
mod moodle;
pub mod pattern;

use grader_ledger::policy::SubmissionStatus;
use handin::time::Moment;
use reports::class::HandedIn;

use crate::file_name::FileName;
use crate::platform::Cells;
pub use crate::platform::{Importer, Platform};

/// Where two can read a name, the first counts.
pub static ALL: [&Platform; 4] =
    [&moodle::PLATFORM, &canvas::PLATFORM, &gradescope::PLATFORM, &pattern::PLATFORM];

/// The platforms that import grades, by name.
pub fn importers() -> Vec<&'static Importer> {
    let mut all: Vec<_> = ALL.iter().filter_map(|platform| platform.importer.as_ref()).collect();
    all.sort_by_key(|importer| importer.name);
    all
}

/// The state of a submission and the end of its extension, if the `cells` of a student are of a
/// platform's list that has them.
pub fn status(cells: &Cells) -> Option<(SubmissionStatus, Option<Moment>)> {
    ALL.iter().find_map(|platform| (platform.read_status)(cells))
}

/// The platform to which something was `handed_in`.
pub(crate) fn of(handed_in: &HandedIn) -> Option<&'static Platform> {
    ALL.iter().copied().find(|platform| Some(platform.id) == handed_in.platform)
}

/// The facts in `name`, if a platform may have given it.
pub(crate) fn read_name(name: &str) -> Option<FileName> {
    ALL.iter().find_map(|platform| (platform.read_name)(name))
}

/// Whether `name` is that of a file which describes a download.
pub(crate) fn is_index(name: &str) -> bool {
    ALL.iter().any(|platform| platform.index.as_ref().is_some_and(|index| index.file == name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::platform::{Hints, NamedItem};

    #[test]
    fn a_name_says_whose_file_it_is() {
        for (name, facts) in [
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
            let read = read_name(name).map(|facts| {
                let mut items = [NamedItem { facts: Some(facts), is_folder: false }];
                for platform in ALL {
                    (platform.check_names)(&mut items, &Hints::default());
                }
                let FileName { platform, owner, user, is_late, file_id, original, .. } =
                    items[0].facts.clone().expect("kept");
                let (is_late, rank) = (is_late == Some(true), file_id.unwrap_or(0));
                let owner = owner.unwrap_or_default();
                format!("{platform} {owner} {user} {is_late} {rank} {original}")
            });
            assert_eq!(read.unwrap_or_default(), facts);
        }
    }
}
