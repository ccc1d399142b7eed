//! Tests of `grader audit`. They use a toolkit and a corpus of bugs and variants that are small
//! enough to build in a test.

use std::fs;

use snapbox::str;

use crate::toolkit::{dir_with_suites, dir_with_toolkit, grader, lib_source, write_submission};
use crate::{TestDir, read_json};

/// Creates a test folder with a toolkit whose reference solution for the lab `bank` passes every
/// test.
fn dir_with_bank_reference() -> TestDir {
    let dir = dir_with_suites("bank");
    write_submission(&dir.path("toolkit/bank"), "bank", &lib_source("good"));
    dir
}

/// Returns a `changes.toml` that replaces the behaviour `good` of the reference solution with
/// `behaviour`. The behaviour determines the results of the runs.
fn changes_toml(behaviour: &str) -> String {
    let replacement = toml::Value::from(format!("\"{behaviour}\""));
    format!("[[change]]\nfile = 'src/lib.rs'\nold = '\"good\"'\nnew = {replacement}\n")
}

fn write_toolkit_file(dir: &TestDir, file: &str, text: &str) {
    dir.write(&format!("toolkit/{file}"), text);
}

/// Adds a bug to the corpus. `behaviour` determines the results of its runs, and `test` is the test
/// that should catch the bug.
fn add_bug(dir: &TestDir, name: &str, behaviour: &str, test: &str) {
    let metadata = format!(
        "title = 'It does what is wrong'\nbreaks = 'Thou shalt not'\nsuites = ['bank']\ntests = \
         ['{test}']\norigin = 'Haste'\n"
    );
    write_toolkit_file(dir, &format!("labs/bank/bugs/{name}/bug.toml"), &metadata);
    write_toolkit_file(
        dir,
        &format!("labs/bank/bugs/{name}/changes.toml"),
        &changes_toml(behaviour),
    );
}

/// Adds a variant of the reference solution to the corpus. `behaviour` determines the results of
/// its runs.
fn add_variant(dir: &TestDir, name: &str, behaviour: &str) {
    let metadata = "title = 'Another way'\ndiffers = 'In everything'\n";
    write_toolkit_file(dir, &format!("labs/bank/variants/{name}/variant.toml"), metadata);
    write_toolkit_file(
        dir,
        &format!("labs/bank/variants/{name}/changes.toml"),
        &changes_toml(behaviour),
    );
}

#[test]
#[ignore = "slow"]
fn audit_passes_when_tests_catch_the_bug_but_accept_the_correct_solution() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "halves", "half", "bank/one");
    add_variant(&dir, "other", "well");
    grader(&dir, "audit --lab bank --count 4 --seed 1 --json audit.json").assert().success();

    let audit = read_json(&dir.path("audit.json"));
    let schema = include_str!("../../../reports/schema/audit-1.schema.json");
    let schema: serde_json::Value = serde_json::from_str(schema).expect("JSON");
    jsonschema::validate(&schema, &audit).expect("what the schema says");
    assert_eq!(audit["bugs"][0]["status"], "caught");
    assert_eq!(audit["bugs"][0]["together"]["iterations"], 4);
    assert_eq!(audit["bugs"][0]["together"]["caught"], 4);
    assert_eq!(audit["variants"][0]["status"], "left-alone");
    assert_eq!(audit["variants"][0]["runs"], 8);
    assert_eq!(audit["tests"][0]["alone"][0], "halves");
    assert_eq!(audit["tests"][1]["caught"], 0);
}

#[test]
#[ignore = "slow"]
fn merged_audit_shards_match_an_unsharded_audit() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "halves", "half", "bank/one");
    add_bug(&dir, "fails", "bad", "bank/one");
    add_variant(&dir, "other", "well");
    let audit = |words: &str, file: &str| {
        let words = format!("audit --count 4 --json {file} {words}");
        grader(&dir, &words).assert().success();
        read_json(&dir.path(file))
    };
    // Extracts the results of an audit without the timings, which differ between runs.
    let results = |audit: &serde_json::Value| {
        let names = ["bugs", "variants"].map(|key| {
            let entries = audit[key].as_array().expect("entries").iter();
            entries
                .map(|entry| (entry["name"].clone(), entry["status"].clone()))
                .collect::<Vec<_>>()
        });
        (names, audit["tests"].clone(), audit["interrupted"].clone())
    };
    let whole = audit("--seed 1", "whole.json");
    let first = audit("--seed 1 --shard 1/2", "1.json");
    let second = audit("--seed 1 --shard 2/2", "2.json");
    let entries = |audit: &serde_json::Value| {
        ["bugs", "variants"].map(|key| audit[key].as_array().expect("entries").len())
    };
    assert_eq!((entries(&first), entries(&second)), ([1, 1], [1, 0]));
    assert_eq!(results(&audit("--merge 2.json 1.json", "merged.json")), results(&whole));
    // If the report of a shard is missing, the merge audits the entries of that shard itself.
    assert_eq!(results(&audit("--merge 2.json", "merged.json")), results(&whole));
    // With `--costs`, an entry that took longer than all other entries together is alone in its
    // shard.
    let mut costs = whole;
    costs["variants"][0]["wall_s"] = 1000.into();
    fs::write(dir.path("costs.json"), costs.to_string()).expect("written");
    let alone = audit("--seed 1 --shard 1/2 --costs costs.json", "1.json");
    assert_eq!(entries(&alone), [0, 1]);
    let doubled = grader(&dir, "audit --count 4 --merge 1.json 1.json").assert().code(2);
    let stderr = String::from_utf8_lossy(&doubled.get_output().stderr).into_owned();
    assert!(
        stderr.contains("`1.json` contains bank/")
            && stderr.contains(", but `1.json` also contains bank/")
            && stderr.ends_with(". Pass only one of these two files\n"),
        "{stderr}"
    );
    // The merge keeps only the entries that `--only` selects.
    let some = results(&audit("--merge whole.json --only fails", "some.json")).0;
    assert_eq!(some.map(|entries| entries.len()), [1, 0]);
    grader(&dir, "audit --count 5 --merge 2.json").assert().code(2).stderr_eq(str![[r#"
error: `2.json` cannot be merged, because it was created with different inputs: --count was "4", but is now "5". Use the same seed, options, code and grader version for every shard. For an audit or an exploration, also pass the same options when you merge

"#]]);
}

#[test]
fn audit_treats_warnings_as_bug_detection_only_when_configured() {
    let dir = dir_with_bank_reference();
    for name in ["wastes", "wastes-unsaid"] {
        add_bug(&dir, name, "wasteful", "bank/one");
    }
    let metadata = dir.path("toolkit/labs/bank/bugs/wastes/bug.toml");
    let text = fs::read_to_string(&metadata).expect("a text") + "warns = true\n";
    fs::write(&metadata, text).expect("written");
    grader(&dir, "audit --count 4 --seed 1 --json audit.json").assert().code(119);

    let audit = read_json(&dir.path("audit.json"));
    let status = |bug: usize| (&audit["bugs"][bug]["warns"], &audit["bugs"][bug]["status"]);
    assert_eq!(status(0), (&true.into(), &"caught".into()));
    assert_eq!(status(1), (&false.into(), &"missed".into()));
    assert_eq!(audit["bugs"][0]["by_test"][0]["message"], "warning: it wastes");
}

#[test]
#[ignore = "slow"]
fn audit_stops_iterating_once_a_bug_is_reliably_detected() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "halves", "half", "bank/one");
    add_bug(&dir, "hides", "well", "bank/one");
    let iterations = |flags: &str| {
        let words = format!("audit --count 30 --seed 1 {flags} --json audit.json");
        grader(&dir, &words).assert().code(119);
        let audit = read_json(&dir.path("audit.json"));
        [0, 1].map(|bug| audit["bugs"][bug]["together"]["iterations"].as_u64().expect("a number"))
    };
    assert_eq!(iterations(""), [2, 30], "what is not seen may still be");
    assert_eq!(iterations("--exhaustive"), [30, 30]);
}

#[test]
#[ignore = "slow"]
fn audit_reports_missed_bugs_and_false_alarms() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "elsewhere", "half", "bank/two");
    add_bug(&dir, "hidden", "well", "bank/one");
    add_variant(&dir, "blamed", "half");
    grader(&dir, "audit --count 2 --seed 1").assert().code(119).stdout_eq(str![[r#"
auditing 2 bugs (at most 2 iterations per suite) and 1 correct variant (2 iterations per suite), seed 1

bank: 2 bugs

      bank  of  runs  found in
  elsewhere: caught, but not by the tests meant for it
       100   2     1   [..]
  hidden: missed
         ·   2

Each suite's column shows the percentage of iterations in which the suite detected the bug. An iteration is one run of
each test in the suite. A dot (·) means 0 %, and a blank means that the suite did not run. "of" is the number of
iterations that ran. "runs" is the number of iterations needed to detect the bug with a probability of 99 %. "found in"
is the average time until the bug is detected.

bank/elsewhere: caught, but not by the tests meant for it
  It does what is wrong
  Rule violated: Thou shalt not
  bank: detected the bug in 100 % of 2 iterations. Detecting the bug with 99 % probability takes 1 iteration
  bank/two: detected the bug in under 78 % of 2 iterations
    bank/one detected the bug in 100 % of its runs: it checks

bank/hidden: missed
  It does what is wrong
  Rule violated: Thou shalt not
  bank: detected the bug in under 78 % of 2 iterations
  bank/one: detected the bug in under 78 % of 2 iterations

Bugs that only one test catches:
  bank/one: elsewhere

Tests that only catch bugs that other tests catch too (with the number of bugs that each test catches):
  bank: two (0)

bank: 1 correct variant
  blamed: false alarm (4 runs)
    bank/one failed in 100 % of 2 runs (seed 16089933075597680956): it checks

2 bugs: none caught
needs attention: 1 caught, but not by the tests meant for it; 1 missed
1 correct variant: 1 did not pass
at most 2 iterations per suite, took [..]; seed 1

"#]]);
}

#[test]
fn audit_rejects_an_outdated_bug_patch_before_building() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "stale", "half", "bank/one");
    write_submission(&dir.path("toolkit/bank"), "bank", &lib_source("better"));
    grader(&dir, "audit").assert().code(96).stdout_eq("").stderr_eq(str![[r#"
error: [..]/toolkit/labs/bank/bugs/stale/changes.toml: cannot apply change 1 to `src/lib.rs`: the file does not contain the text in `old`. Update `old` to match the current code

"#]]);
}

#[test]
fn audit_rejects_a_bug_that_refers_to_an_unknown_test() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "halves", "half", "bank/won");
    grader(&dir, "audit").assert().code(96).stdout_eq("").stderr_eq(str![[r#"
building the test suites (may take up to [..]) …
...
error: the `bug.toml` of `bank/halves` refers to the test `bank/won`, but the lab has no such test (did you mean `bank/one`?)

"#]]);
}

#[test]
#[ignore = "slow"]
fn audit_continues_when_one_buggy_solution_does_not_compile() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "halves", "half", "bank/one");
    add_bug(&dir, "typo", "half\" + 1 + \"", "bank/one");
    grader(&dir, "audit --count 2 --json audit.json").assert().code(119);
    let audit = read_json(&dir.path("audit.json"));
    assert_eq!(audit["bugs"][0]["status"], "caught");
    assert_eq!(audit["bugs"][1]["status"], "broken");
    assert!(audit["bugs"][1]["reason"].as_str().expect("why").contains("does not build"));
}

#[test]
#[ignore = "slow"]
fn audit_fails_when_there_are_no_solutions_to_audit() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "halves", "half", "bank/one");
    grader(&dir, "audit --only ^raft/").assert().code(4).stdout_eq("").stderr_eq(str![[r#"
error: no known bug or correct variant matches `--only ^raft/`. The pattern is matched against LAB/NAME

"#]]);
    let bare = dir_with_toolkit();
    grader(&bare, "audit").assert().code(96).stdout_eq("").stderr_eq(str![[r#"
error: there are no solutions to audit. The folders `bugs` and `variants` exist only in a git clone of the toolkit. Pass the path of a clone with `--toolkit DIR`

"#]]);
}

#[test]
fn audit_writes_an_html_report_only_to_a_valid_destination() {
    let dir = dir_with_bank_reference();
    add_bug(&dir, "halves", "half", "bank/one");
    grader(&dir, "audit --html gone/audit.html").assert().code(110).stdout_eq("").stderr_eq(str![
        [r#"
error: cannot write the report `gone/audit.html`: [..]

"#]
    ]);
    grader(&dir, "audit --html - --json -").assert().code(2).stdout_eq("").stderr_eq(str![[r#"
error: `--json` and `--html` cannot both write to standard output. Pass a file name to one of these options

"#]]);
    let command = grader(&dir, "audit --count 2 --seed 1 --html - --json audit.json");
    let page = command.assert().success().get_output().stdout.clone();
    let page = String::from_utf8(page).expect("text");
    assert!(page.starts_with("<!doctype html>") && page.ends_with("</html>"), "{page}");
    assert!(page.contains("1 of 1 bug caught"), "{page}");
    assert_eq!(read_json(&dir.path("audit.json"))["bugs"][0]["status"], "caught");
}
