//! Tells a mistyped name from one of a lab that is not built yet.
//!
//! Only a built judge lists its tests, but each name is spelled in its suite's source.
//! `audit::every_name_is_spelled` checks that.

mod literals;

use crate::lab::{Labs, course};
use crate::plan::toolkit::Toolkit;

/// Whether there are `words`, and none of them can be in the name of one of our labs' tests.
pub(super) fn are_in_no_lab(words: &[&str], toolkit: &Toolkit) -> bool {
    let Some(literals) = words.first().and_then(|_| literals(toolkit)) else { return false };
    let may_match = |word: &&str| word.to_lowercase().split('/').all(|it| literals.contains(it));
    !words.iter().any(may_match)
}

/// The suites' [literals](literals::of). `None` if a source is unreadable.
fn literals(toolkit: &Toolkit) -> Option<String> {
    let suites = Labs::built_in().each().map(|lab| toolkit.folder_of(lab).join("suite"));
    let mut all = String::new();
    for folder in suites.chain([toolkit.package("scenario")]) {
        all.extend(course::files(&folder).ok()?.iter().map(|(_, text)| literals::of(text)));
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::plan::select::Selection;

    #[test]
    fn only_what_no_suite_spells_is_a_typo() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let toolkit = Toolkit::find(Some(&root)).expect("a clone");
        let is_typo = |selection: Selection| are_in_no_lab(&selection.words(), &toolkit);
        for typo in ["prat2", "election_no_failure", "prat1/election"] {
            assert!(is_typo(Selection::of(typo)), "{typo}");
        }
        for name in ["Transfer", "drawn", "art1/elec", "TestK1Mutex", "mutex-k1", "bank"] {
            assert!(!is_typo(Selection::of(name)), "{name}");
        }
        let pattern = |text| is_typo(Selection::new(Vec::new(), Some(text)).expect("valid"));
        assert_eq!(["electoin", "electoin|transfer"].map(pattern), [true, false]);
    }
}
