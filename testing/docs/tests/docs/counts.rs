//! Generates the sections that state how many tests, faulty solutions and correct variants exist.

use std::fs;

use crate::files::repository_root;

/// The folder and the title of each lab, in the order of `harness::BUILT_IN`.
const LABS: [(&str, &str); 5] = [
    ("raft", "Raft"),
    ("kv", "key/value"),
    ("weather", "weather stations"),
    ("bank", "bank"),
    ("mapreduce", "MapReduce"),
];

/// The size of one lab's suites and corpus.
struct LabCounts {
    title: &'static str,
    /// The ID and the number of tests of each suite.
    suites: Vec<(&'static str, usize)>,
    bugs: usize,
    variants: usize,
}

impl LabCounts {
    fn tests(&self) -> usize {
        self.suites.iter().map(|(_, tests)| tests).sum()
    }
}

fn count_labs() -> Vec<LabCounts> {
    // The first entry is the suite of the network, which belongs to no lab.
    let [_, labs @ ..] = harness::BUILT_IN;
    assert_eq!(labs.len(), LABS.len(), "add the new lab to `LABS`");
    let count = |((folder, title), lab): ((&str, &'static str), labkit::Lab)| {
        let entries = |kind| {
            let path = repository_root().join("labs").join(folder).join(kind);
            fs::read_dir(path).expect(kind).count()
        };
        let suites = lab.suites.iter().map(|suite| (suite.id, suite.tests.len())).collect();
        LabCounts { title, suites, bugs: entries("bugs"), variants: entries("variants") }
    };
    LABS.into_iter().zip(labs).map(count).collect()
}

/// Returns the total numbers of tests, faulty solutions and correct variants.
fn totals(labs: &[LabCounts]) -> [usize; 3] {
    [
        labs.iter().map(LabCounts::tests).sum(),
        labs.iter().map(|lab| lab.bugs).sum(),
        labs.iter().map(|lab| lab.variants).sum(),
    ]
}

/// Returns a Markdown table with one row for each lab, and one row for the totals.
pub(crate) fn describe_labs() -> String {
    let labs = count_labs();
    let header = "| lab | tests | tests per suite | faulty solutions | correct variants |\n\
                  | --- | --- | --- | --- | --- |\n";
    let rows = labs.iter().map(|lab| {
        let LabCounts { title, bugs, variants, .. } = lab;
        let suites: Vec<_> =
            lab.suites.iter().map(|(id, tests)| format!("{tests} in `{id}`")).collect();
        format!("| {title} | {} | {} | {bugs} | {variants} |\n", lab.tests(), suites.join(", "))
    });
    let [tests, bugs, variants] = totals(&labs);
    let total_row = format!("| all | {tests} | | {bugs} | {variants} |\n");
    std::iter::once(header.to_owned()).chain(rows).chain([total_row]).collect()
}

/// Returns a sentence with the totals of all labs.
pub(crate) fn describe_totals() -> String {
    let [tests, bugs, variants] = totals(&count_labs());
    format!(
        "There are {tests} tests for the five labs, with {bugs} faulty and {variants} correct \
         solutions to audit them.\n"
    )
}
