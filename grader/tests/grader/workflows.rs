//! Checks the files for GitHub and GitLab with actionlint and with the schemas of these services.
//! The tests in the module `pipelines` of `testing/fixtures` run the files.

use std::fs;
use std::path::Path;

use needs::needs;

use crate::{TestDir, read};

const ACTION: &str = include_str!("../../../action.yml");

/// Returns a test folder that is a git repository with the action in its root folder. actionlint
/// checks the inputs of such a local action.
fn repository_with_action() -> TestDir {
    let dir = TestDir::new();
    for folder in [".git", ".github/workflows"] {
        fs::create_dir_all(dir.path(folder)).expect("created");
    }
    dir.write("action.yml", ACTION);
    dir
}

#[track_caller]
fn assert_passes(dir: &TestDir, program: &str, args: &[&str]) {
    let output = dir.process(Path::new(program)).args(args).output().expect("it is installed");
    assert!(output.status.success(), "{}{output:?}", String::from_utf8_lossy(&output.stdout));
}

#[track_caller]
fn assert_matches_schema(dir: &TestDir, schema: &str, files: &[&str]) {
    let option = format!("--builtin-schema=vendor.{schema}");
    assert_passes(dir, "check-jsonschema", &[&[&*option], files].concat());
}

#[track_caller]
fn assert_valid_workflows(dir: &TestDir, files: &[&str]) {
    assert_matches_schema(dir, "github-workflows", files);
    assert_passes(dir, "actionlint", files);
}

#[needs(schemas)]
#[test]
#[ignore = "slow"]
fn generated_github_and_gitlab_files_are_valid() {
    for work in ["run part2 --count 9", "class all --html", "explore --for 2h"] {
        let dir = repository_with_action();
        fs::create_dir(dir.path("all")).expect("made");
        dir.plain_grader("new raft mine --ci github,gitlab").assert().success();
        for engine in ["github", "gitlab"] {
            dir.plain_grader(&format!("cluster {engine} {work}")).assert().success();
        }
        let workflows = [".github/workflows/shards.yml", "mine/.github/workflows/grade.yml"];
        assert_valid_workflows(&dir, &workflows);
        assert_matches_schema(&dir, "gitlab-ci", &[".gitlab-ci.yml", "mine/.gitlab-ci.yml"]);
    }
}

#[needs(schemas)]
#[test]
#[ignore = "slow"]
fn ci_examples_in_the_manual_and_the_readme_are_valid_and_name_this_version() {
    let dir = repository_with_action();
    let readme = include_str!("../../../README.md");
    let pages = format!("{}{readme}", testkit::manual_page("ci.md"));
    let version = concat!("v", env!("CARGO_PKG_VERSION"));
    let examples: Vec<&str> =
        pages.split("```yaml\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    assert_eq!(examples.len(), 5);
    for example in examples {
        assert_eq!(example.contains("OWNER/"), example.contains(version), "{example}");
        dir.write("job.yml", &example.replace(&format!("OWNER/REPOSITORY@{version}"), "./"));
        if example.contains("runs-on:") {
            assert_valid_workflows(&dir, &["job.yml"]);
        } else {
            assert_matches_schema(&dir, "gitlab-ci", &["job.yml"]);
        }
    }
}

#[needs(schemas)]
#[test]
#[ignore = "slow"]
fn action_and_workflows_of_this_repository_are_valid() {
    let dir = repository_with_action();
    assert_matches_schema(&dir, "github-actions", &["action.yml"]);

    // actionlint does not check the steps of an action, so they become the steps of a workflow.
    let (head, steps) =
        ACTION.split_once("\nruns:\n  using: composite\n  steps:\n").expect("steps");
    let (_, inputs) = head.split_once("\ninputs:\n").expect("inputs");
    let names = inputs.lines().filter(|line| line.ends_with(':'));
    let inputs: Vec<String> = names.map(|name| format!("    {name} {{type: string}}\n")).collect();
    let trigger = format!("on:\n  workflow_call:\n    inputs:\n{}", inputs.concat());
    let job = format!("jobs:\n  action:\n    runs-on: ubuntu-latest\n    steps:\n{steps}");
    dir.write(".github/workflows/action.yml", &format!("{trigger}{job}"));

    let own_workflows = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.github/workflows");
    for name in testkit::names(&own_workflows) {
        dir.write(&format!(".github/workflows/{name}"), &read(&own_workflows.join(&name)));
    }
    assert_passes(&dir, "actionlint", &[]);
}
