//! Tests matching with classes whose names differ only in ways that a loose match ignores.

use proptest::prelude::*;
use proptest::sample::subsequence;

use super::*;
use crate::upload::Upload;

/// For each column heading, groups of names that a loose match treats as equal.
const CONFUSABLE_NAMES: [(&str, &[&[&str]]); 4] = [
    ("login", &[&["ann", "Ann", "ANN"], &["bo", "Bo"], &["cy"]]),
    ("sid", &[&["7", "07", "007", "7.0"], &["70", "070"], &["8"]]),
    ("name", &[&["José Li", "Jose Li", "Li, Jose", "jose_li"], &["Al Bo", "Bo Al"], &["Cy"]]),
    ("group", &[&["Team 1.11", "Team 11.1", "team111"], &["A-b", "Ab", "ab"], &["Owls"]]),
];

/// Returns the folder that is matched with each row of a student list whose column `heading`
/// contains `cells`.
fn matched_folders<'a>(heading: &str, cells: &[&str], folders: &[&'a str]) -> Vec<Option<&'a str>> {
    let lines = cells.iter().zip(900..).map(|(cell, id)| vec![id.to_string(), (*cell).to_owned()]);
    let table = Table::from_lines(&["id".to_owned(), heading.to_owned()], lines).expect("a table");
    let upload = |name: &&str| Upload::named((*name).into(), (*name).into());
    let uploads: Vec<Upload> = folders.iter().map(upload).collect();
    let author = |(upload_index, upload)| Author { upload_index, upload, person: None };
    let authors: Vec<_> = uploads.iter().enumerate().map(author).collect();
    let lines = Matches::find(&table, &authors).lines;
    lines.into_iter().map(|found| Some(folders[found?.author()])).collect()
}

/// Generates an index into [`CONFUSABLE_NAMES`], and two random selections of the names at that
/// index. The first selection is for the student list, and the second is for the folders.
fn classes() -> impl Strategy<Value = (usize, Vec<&'static str>, Vec<&'static str>)> {
    (0..CONFUSABLE_NAMES.len()).prop_flat_map(|kind| {
        let all = CONFUSABLE_NAMES[kind].1.concat();
        let some = || subsequence(all.clone(), 1..=all.len()).prop_shuffle();
        (Just(kind), some(), some())
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn student_matches_folder_only_by_exact_or_unique_name((kind, cells, folders) in classes()) {
        let (heading, families) = CONFUSABLE_NAMES[kind];
        for (cell, found) in cells.iter().zip(matched_folders(heading, &cells, &folders)) {
            let family = families.iter().find(|family| family.contains(cell)).expect("a family");
            let lines = cells.iter().filter(|name| family.contains(name)).count();
            let alike: Vec<_> = folders.iter().filter(|name| family.contains(name)).collect();
            let expected = match alike[..] {
                _ if folders.contains(cell) => Some(*cell),
                [only] if lines == 1 => Some(*only),
                _ => None,
            };
            prop_assert_eq!(found, expected, "{}", cell);
        }
    }
}

#[test]
fn matching_prefers_the_whole_folder_name_to_a_partial_match() {
    let teams = ["team-900", "team-901"];
    assert_eq!(
        matched_folders("group", &["team-901", "team-900"], &teams),
        [teams[1], teams[0]].map(Some)
    );
    let folders = ["lab-ann", "lab-Ann", "lab-bo"];
    assert_eq!(
        matched_folders("login", &["Ann", "ann", "ANN"], &folders)[1..],
        [Some("lab-ann"), None]
    );
}

#[test]
fn student_lookup_ignores_case_unless_the_name_is_ambiguous() {
    let students = ["ann", "Ann", "bob"].map(str::to_owned);
    let lines = students.iter().map(|student| vec![student.clone()]);
    let table = Table::from_lines(&["login".to_owned()], lines).expect("a table");
    let lines = ["Ann", "ANN", "BOB", ""].map(|text| find_line(&table, &students, text));
    assert_eq!(lines, [Some(1), None, Some(2), None]);
}
