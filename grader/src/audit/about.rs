//! The file that describes an entry: `bug.toml` or `variant.toml`.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use reports::audit::{AboutBug, AboutVariant, LeftOut};
use serde::Deserialize;

use crate::lab::Lab;
use crate::settings::parse;

/// A kind of entry, and its file.
pub(crate) trait About: Sized {
    /// The folder of the kind, in a lab's.
    const FOLDER: &str;
    /// The file that describes an entry.
    const FILE: &str;
    /// Whether an entry may be a whole package.
    const MAY_BE_PACKAGE: bool;

    /// Reads the file's text.
    ///
    /// # Errors
    /// A message that says what is wrong and what would be right. It goes on after the file's name,
    /// with a colon and, if there is one, the number of the line.
    fn read(lab: &Lab, name: &str, text: &str) -> Result<Self>;
}

/// `bug.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BugFile {
    title: String,
    breaks: String,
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

/// `variant.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct VariantFile {
    title: String,
    differs: String,
    #[serde(default)]
    skip: BTreeMap<String, String>,
    note: Option<String>,
}

impl About for AboutBug {
    const FOLDER: &str = "bugs";
    const FILE: &str = "bug.toml";
    const MAY_BE_PACKAGE: bool = false;

    fn read(lab: &Lab, name: &str, text: &str) -> Result<Self> {
        let file: BugFile = parse(text)?;
        one_line("title", &file.title)?;
        one_line("breaks", &file.breaks)?;
        some("origin", &file.origin)?;
        for test in &file.tests {
            let suite = suite_of(test).with_context(|| {
                format!(
                    ": `tests` has {test:?}, which is not a full test id like \
                     `part2/rpc-efficiency`"
                )
            })?;
            ensure!(
                file.suites.iter().any(|known| known == suite),
                ": `tests` names {test:?}, but `suites` does not name {suite:?}; add it there"
            );
        }
        ensure!(
            file.explore || !(file.suites.is_empty() || file.tests.is_empty()),
            ": `suites` and `tests` must say what should catch it; only with `explore = true` may \
             they be empty"
        );
        Ok(Self {
            lab: lab.name.to_owned(),
            name: name.to_owned(),
            title: file.title,
            breaks: file.breaks,
            suites: file.suites,
            tests: file.tests,
            origin: flowing(&file.origin),
            explore: file.explore,
            warns: file.warns,
            note: file.note.as_deref().map(flowing),
        })
    }
}

impl About for AboutVariant {
    const FOLDER: &str = "variants";
    const FILE: &str = "variant.toml";
    const MAY_BE_PACKAGE: bool = true;

    fn read(lab: &Lab, name: &str, text: &str) -> Result<Self> {
        let file: VariantFile = parse(text)?;
        one_line("title", &file.title)?;
        some("differs", &file.differs)?;
        for (what, why) in &file.skip {
            some(&format!("skip.{what}"), why)?;
        }
        let left_out = |(what, why): (String, String)| LeftOut { what, why: flowing(&why) };
        Ok(Self {
            lab: lab.name.to_owned(),
            name: name.to_owned(),
            title: file.title,
            differs: flowing(&file.differs),
            skipped: file.skip.into_iter().map(left_out).collect(),
            note: file.note.as_deref().map(flowing),
        })
    }
}

/// Text that was broken into lines by hand, as one line: whoever shows it breaks it anew.
fn flowing(text: &str) -> String {
    text.split_whitespace().collect::<Vec<&str>>().join(" ")
}

/// The suite of the test with this full id.
fn suite_of(test: &str) -> Option<&str> {
    test.split_once('/').filter(|(_, name)| !name.is_empty()).map(|(suite, _)| suite)
}

fn some(key: &str, text: &str) -> Result<()> {
    ensure!(!text.trim().is_empty(), ": `{key}` is empty; describe it in words");
    Ok(())
}

fn one_line(key: &str, text: &str) -> Result<()> {
    some(key, text)?;
    ensure!(text.trim().lines().count() == 1, ": `{key}` must be a single line");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::Labs;

    fn raft() -> &'static Lab {
        Labs::all().each().next().expect("a lab")
    }

    fn bug(text: &str) -> Result<AboutBug> {
        AboutBug::read(raft(), "x", text)
    }

    const GOOD: &str =
        "title = 'T'\nbreaks = 'B'\nsuites = ['part2']\ntests = ['part2/t']\norigin = 'O'";

    #[test]
    fn a_bug_says_what_should_catch_it() {
        let about = bug(GOOD).expect("good");
        assert_eq!((about.lab.as_str(), about.name.as_str(), about.explore), ("raft", "x", false));
        let wrong =
            |from: &str, to: &str| bug(&GOOD.replace(from, to)).expect_err("wrong").to_string();
        assert_eq!(wrong("'T'", "''"), ": `title` is empty; describe it in words");
        assert_eq!(wrong("'T'", "\"a\\nb\""), ": `title` must be a single line");
        assert_eq!(
            wrong("part2/t", "part1/t"),
            ": `tests` names \"part1/t\", but `suites` does not name \"part1\"; add it there"
        );
        assert_eq!(
            wrong("part2/t", "t"),
            ": `tests` has \"t\", which is not a full test id like `part2/rpc-efficiency`"
        );
        assert!(wrong("['part2/t']", "[]").contains("must say what should catch it"));
        assert!(wrong("title", "titel").starts_with(":1: there is no key `titel` here"));
        assert!(wrong("origin = 'O'", "").contains("the key `origin` is missing"));
    }

    #[test]
    fn what_is_left_to_exploring_needs_no_suite() {
        let text = "title = 'T'\nbreaks = 'B'\norigin = 'O'\nexplore = true";
        assert!(bug(text).expect("good").explore);
    }

    #[test]
    fn a_variant_says_what_is_not_for_it_and_why() {
        let read = |skip: &str| {
            let text = format!("title = 'T'\ndiffers = 'D'\n[skip]\n{skip}");
            AboutVariant::read(raft(), "x", &text)
        };
        let about = read("p2unit = 'closed'\n'part2/t' = 'slow'").expect("good");
        assert_eq!(about.skipped.len(), 2);
        assert_eq!(
            read("p2unit = ' '").expect_err("why").to_string(),
            ": `skip.p2unit` is empty; describe it in words"
        );
    }
}
