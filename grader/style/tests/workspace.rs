//! Runs the style checks for comments on this repository, which provides thousands of real comments
//! as test input.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "it reads files")]

use std::fs;
use std::path::Path;

use style::{Rule, Sources, ToolError, ToolOutput, check};

/// Recursively adds the Rust files in `folder` to `sources`. Skips build output, hidden folders,
/// and the `samples` folders, which contain deliberate style errors.
fn collect_sources(folder: &Path, root: &Path, sources: &mut Sources) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        if path.is_dir() && !["target", "samples"].contains(&name) && !name.starts_with('.') {
            collect_sources(&path, root, sources);
        } else if path.extension().is_some_and(|extension| extension == "rs") && path.is_file() {
            let name = path.strip_prefix(root).unwrap().to_str().unwrap().to_owned();
            sources.insert(name, fs::read_to_string(&path).unwrap());
        }
    }
}

/// Paths in which code is deliberately missing: the starters and templates for `grader new`, and
/// the tests of how missing code is graded.
const INCOMPLETE_CODE_PATHS: [&str; 6] = [
    "/starter/",
    "grader/templates/",
    "testing/fixtures/src/unwritten/",
    "testing/fixtures/mistakes/",
    "engine/labrt/tests/verdicts.rs:",
    "labs/harness/tests/runs/fixtures.rs:",
];

fn is_intentional(finding: &str) -> bool {
    let is_in_listed_path = INCOMPLETE_CODE_PATHS.iter().any(|path| finding.contains(path));
    is_in_listed_path && finding.ends_with("is a placeholder. Replace it with the missing code")
}

#[test]
#[ignore = "slow"]
fn workspace_has_no_todo_comments_or_commented_out_code() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
    let mut sources = Sources::new();
    collect_sources(root, root, &mut sources);
    assert!(sources.len() > 400, "only {} files were found", sources.len());
    let tool_output = ToolOutput {
        formatted: std::collections::BTreeMap::new(),
        diagnostics: Err(ToolError("not asked".to_owned())),
    };
    let outcome = check(&sources, &tool_output);
    let found = [Rule::TodoComments, Rule::CommentedOutCode]
        .into_iter()
        .flat_map(|rule| outcome.of(rule).map(ToString::to_string))
        .filter(|finding| !is_intentional(finding))
        .collect::<Vec<_>>();
    assert!(found.is_empty(), "{found:#?}");
}

/// Students must be able to look up each style rule and its points in `docs/suites.md`.
#[test]
fn manual_lists_each_style_rule_with_the_default_points() {
    let book = testkit::manual_page("suites.md");
    for rule in Rule::ALL {
        let row = format!("| `{rule}` | {} | ", rule.default_points());
        assert!(book.contains(&row), "docs/suites.md lacks the row\n{row}");
    }
}
