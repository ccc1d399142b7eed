//! Parses the file that describes an entry of the audit corpus, which is `bug.toml` or
//! `variant.toml`.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use protocol::hint::Part;
use reports::audit::{BugDescription, LeftOut, VariantDescription};
use serde::Deserialize;

use crate::lab::Lab;
use crate::settings::parse;

/// The description of one kind of audit entry (a bug or a correct variant), which is parsed from a
/// TOML file.
pub(crate) trait EntryDescription: Sized {
    /// Name of the subfolder of a lab that contains the entries of this kind.
    const FOLDER: &str;
    /// Name of the file that describes an entry of this kind.
    const FILE: &str;
    /// Whether an entry of this kind may be a complete package, instead of a set of changes to the
    /// reference solution.
    const MAY_BE_PACKAGE: bool;

    /// Parses and validates `text`, the description file of the entry `name` of `lab`.
    ///
    /// # Errors
    /// The error message explains the problem and how to fix it. The caller prepends the file name,
    /// so the message starts with a colon and the line number, if there is one.
    fn read(lab: &Lab, name: &str, text: &str) -> Result<Self>;
}

/// The contents of a `bug.toml` file, which describes a faulty solution.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BugFile {
    title: String,
    breaks: String,
    /// The faulty parts. The audit only validates the names. The project's tests compare the parts
    /// with the hints.
    #[serde(default, rename = "parts")]
    _parts: Vec<Part>,
    #[serde(default)]
    suites: Vec<String>,
    #[serde(default)]
    tests: Vec<String>,
    origin: String,
    #[serde(default)]
    explore: bool,
    #[serde(default)]
    warns: bool,
    note: Option<String>,
}

/// The contents of a `variant.toml` file, which describes a correct solution.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct VariantFile {
    title: String,
    differs: String,
    #[serde(default)]
    skip: BTreeMap<String, String>,
    note: Option<String>,
}

impl EntryDescription for BugDescription {
    const FOLDER: &str = "bugs";
    const FILE: &str = "bug.toml";
    const MAY_BE_PACKAGE: bool = false;

    fn read(lab: &Lab, name: &str, text: &str) -> Result<Self> {
        let file: BugFile = parse(text)?;
        ensure_single_line("title", &file.title)?;
        ensure_single_line("breaks", &file.breaks)?;
        ensure_not_empty("origin", &file.origin)?;
        for test in &file.tests {
            let suite = suite_id(test).with_context(|| {
                format!(
                    ": {test:?} in `tests` is not a full test ID. Write the ID as SUITE/TEST, for \
                     example `part2/rpc-efficiency`"
                )
            })?;
            ensure!(
                file.suites.iter().any(|listed| listed == suite),
                ": `tests` lists {test:?}, but its suite is missing from `suites`. Add {suite:?} \
                 to `suites`"
            );
        }
        ensure!(
            file.explore || !(file.suites.is_empty() || file.tests.is_empty()),
            ": `suites` or `tests` is empty. List the suites and the tests that should catch this \
             bug, or set `explore = true` if exploration should find the bug"
        );
        Ok(Self {
            lab: lab.name.to_owned(),
            name: name.to_owned(),
            title: file.title,
            breaks: file.breaks,
            suites: file.suites,
            tests: file.tests,
            origin: join_lines(&file.origin),
            explore: file.explore,
            warns: file.warns,
            note: file.note.as_deref().map(join_lines),
        })
    }
}

impl EntryDescription for VariantDescription {
    const FOLDER: &str = "variants";
    const FILE: &str = "variant.toml";
    const MAY_BE_PACKAGE: bool = true;

    fn read(lab: &Lab, name: &str, text: &str) -> Result<Self> {
        let file: VariantFile = parse(text)?;
        ensure_single_line("title", &file.title)?;
        ensure_not_empty("differs", &file.differs)?;
        for (id, reason) in &file.skip {
            ensure_not_empty(&format!("skip.{id}"), reason)?;
        }
        let left_out =
            |(id, reason): (String, String)| LeftOut { what: id, why: join_lines(&reason) };
        Ok(Self {
            lab: lab.name.to_owned(),
            name: name.to_owned(),
            title: file.title,
            differs: join_lines(&file.differs),
            skipped: file.skip.into_iter().map(left_out).collect(),
            note: file.note.as_deref().map(join_lines),
        })
    }
}

/// Joins manually wrapped text into one line, so that each report can wrap it to its own width.
fn join_lines(text: &str) -> String {
    text.split_whitespace().collect::<Vec<&str>>().join(" ")
}

/// Returns the suite ID from the full test ID `test`, or `None` if `test` does not have the form
/// `suite/name`.
fn suite_id(test: &str) -> Option<&str> {
    test.split_once('/').filter(|(_, name)| !name.is_empty()).map(|(suite, _)| suite)
}

fn ensure_not_empty(key: &str, text: &str) -> Result<()> {
    ensure!(!text.trim().is_empty(), ": `{key}` is empty. Set `{key}` to a short description");
    Ok(())
}

fn ensure_single_line(key: &str, text: &str) -> Result<()> {
    ensure_not_empty(key, text)?;
    ensure!(text.trim().lines().count() == 1, ": `{key}` must be a single line");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::Labs;

    fn raft() -> &'static Lab {
        Labs::all().iter().next().expect("a lab")
    }

    fn parse_bug(text: &str) -> Result<BugDescription> {
        BugDescription::read(raft(), "x", text)
    }

    const VALID_BUG_TOML: &str =
        "title = 'T'\nbreaks = 'B'\nsuites = ['part2']\ntests = ['part2/t']\norigin = 'O'";

    #[test]
    fn bug_toml_parser_rejects_missing_or_invalid_fields() {
        let about = parse_bug(VALID_BUG_TOML).expect("good");
        assert_eq!((about.lab.as_str(), about.name.as_str(), about.explore), ("raft", "x", false));
        let error_with = |from: &str, to: &str| {
            parse_bug(&VALID_BUG_TOML.replace(from, to)).expect_err("wrong").to_string()
        };
        assert_eq!(
            error_with("'T'", "''"),
            ": `title` is empty. Set `title` to a short description"
        );
        assert_eq!(error_with("'T'", "\"a\\nb\""), ": `title` must be a single line");
        assert_eq!(
            error_with("part2/t", "part1/t"),
            ": `tests` lists \"part1/t\", but its suite is missing from `suites`. Add \"part1\" to \
             `suites`"
        );
        assert_eq!(
            error_with("part2/t", "t"),
            ": \"t\" in `tests` is not a full test ID. Write the ID as SUITE/TEST, for example \
             `part2/rpc-efficiency`"
        );
        assert!(
            error_with("['part2/t']", "[]")
                .contains("List the suites and the tests that should catch this bug")
        );
        assert!(error_with("title", "titel").starts_with(":1: unknown key `titel`"));
        assert!(error_with("origin = 'O'", "").contains("the required key `origin` is missing"));
    }

    #[test]
    fn bug_toml_needs_no_test_suites_if_explore_is_true() {
        let text = "title = 'T'\nbreaks = 'B'\norigin = 'O'\nexplore = true";
        assert!(parse_bug(text).expect("good").explore);
    }

    #[test]
    fn variant_toml_needs_a_reason_for_each_skipped_test() {
        let read = |skip: &str| {
            let text = format!("title = 'T'\ndiffers = 'D'\n[skip]\n{skip}");
            VariantDescription::read(raft(), "x", &text)
        };
        let about = read("p2unit = 'closed'\n'part2/t' = 'slow'").expect("good");
        assert_eq!(about.skipped.len(), 2);
        assert_eq!(
            read("p2unit = ' '").expect_err("why").to_string(),
            ": `skip.p2unit` is empty. Set `skip.p2unit` to a short description"
        );
    }
}
