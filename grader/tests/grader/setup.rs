//! Tests of `grader setup`, which adds or updates the files for CI, dev containers and autograders.
//! It must not overwrite a user's changes.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use snapbox::str;
use testkit::replace_all_in_file;

use crate::toolkit::{dir_with_toolkit, toolkit_env};
use crate::{TestDir, read};

/// Runs `grader ARGS`, and asserts that it exits with `code`. Returns its standard output and
/// standard error, without the `note:` lines.
fn run_for_output(dir: &TestDir, args: &str, code: i32) -> String {
    let result = dir.plain_grader(args).assert().code(code);
    let bytes = [&result.get_output().stdout[..], &result.get_output().stderr].concat();
    let text = String::from_utf8(bytes).expect("a text");
    text.split_inclusive('\n').filter(|line| !line.starts_with("note: ")).collect()
}

/// Edits `file` as a user would, and returns its new contents.
fn edit_as_user(dir: &TestDir, file: &str, old: &str, new: &str) -> String {
    replace_all_in_file(&dir.path(file), old, new);
    read(&dir.path(file))
}

#[test]
#[ignore = "slow"]
fn setup_generates_the_same_ci_files_as_the_new_command() {
    let kinds = ["raft", "kv", "all", "bank", "kv --language go", "raft --language java"];
    let dir = TestDir::new();
    for kind in kinds {
        run_for_output(&dir, &format!("new {kind} lab --ci gitlab"), 0);
        // `written.toml` contains the checksum of each generated file, so comparing it compares all
        // files.
        let record = read(&dir.path("lab/.devcontainer/written.toml"));
        for folder in ["lab/.devcontainer", "lab/ci"] {
            fs::remove_dir_all(dir.path(folder)).expect("removed");
        }
        fs::remove_file(dir.path("lab/.gitlab-ci.yml")).expect("removed");
        run_for_output(&dir, "setup lab --ci gitlab", 0);
        assert_eq!(read(&dir.path("lab/.devcontainer/written.toml")), record, "{kind}");
        assert!(dir.path("lab/ci/grader.tar.gz").is_file());
        fs::remove_dir_all(dir.path("lab")).expect("removed");
    }
}

#[test]
#[ignore = "slow"]
fn setup_does_not_overwrite_files_edited_by_the_user() {
    let dir = TestDir::new();
    run_for_output(&dir, "new raft lab --ci github,classroom50", 0);
    assert_eq!(run_for_output(&dir, "setup lab", 0), "all files are up to date\n");
    let workflow =
        edit_as_user(&dir, "lab/.github/workflows/grade.yml", "--count 20", "--count 50");
    let image = edit_as_user(&dir, "lab/.devcontainer/Dockerfile", " less ", " less vim ");
    dir.write("lab/.gitlab-ci.yml", "mine: {}\n");
    // Convert these files to CRLF line endings, as git does on Windows.
    for file in ["lab/classroom50/grader.toml", "lab/.devcontainer/written.toml"] {
        edit_as_user(&dir, file, "\n", "\r\n");
    }
    snapbox::assert_data_eq!(
        run_for_output(&dir, "setup lab --lab kv --ci gitlab", 0),
        str![[r#"
updated  .devcontainer/devcontainer.json
kept     .devcontainer/Dockerfile, because you have edited this file
kept     .github/workflows/grade.yml (your version). The new version is in .github/workflows/grade.yml.new
kept     .gitlab-ci.yml (your version). The new version is in .gitlab-ci.yml.new
updated  classroom50/grader.toml

"#]]
    );
    assert_eq!(read(&dir.path("lab/.github/workflows/grade.yml")), workflow);
    assert_eq!(read(&dir.path("lab/.devcontainer/Dockerfile")), image);
    assert_eq!(read(&dir.path("lab/.gitlab-ci.yml")), "mine: {}\n");
    assert!(read(&dir.path("lab/.gitlab-ci.yml.new")).contains(",snapshots,kv --count"));

    // `grader setup` remembers the `--lab` option. It also preserves a `.new` file that the user
    // has started to edit.
    let begun = edit_as_user(&dir, "lab/.gitlab-ci.yml.new", "1 hour", "2 hours");
    let output = run_for_output(&dir, "setup lab", 0);
    assert!(output.contains("-ci.yml.new\n") && !output.contains("updated"), "{output}");
    let output = run_for_output(&dir, "setup lab --lab raft", 0);
    assert!(output.contains("grade.yml.new\n") && output.contains("-ci.yml.new.new\n"), "{output}");
    assert_eq!(read(&dir.path("lab/.gitlab-ci.yml.new")), begun);
}

#[test]
#[ignore = "slow"]
fn setup_restores_ci_scripts_after_the_workflow_file_is_renamed() {
    let dir = TestDir::new();
    run_for_output(&dir, "new raft lab --ci gitlab", 0);
    fs::rename(dir.path("lab/.gitlab-ci.yml"), dir.path("lab/lab3.yml")).expect("renamed");
    fs::remove_file(dir.path("lab/ci/install-grader.sh")).expect("removed");
    assert_eq!(run_for_output(&dir, "setup lab", 0), "added    ci/install-grader.sh\n");
}

#[test]
fn generated_ci_workflow_runs_the_suites_from_the_course_settings() {
    let dir = TestDir::new();
    dir.write("grader.toml", "suite = ['part2', 'part1']");
    run_for_output(&dir, "new raft lab --ci gitlab", 0);
    assert!(read(&dir.path("lab/.gitlab-ci.yml")).contains(" --suite part2,part1 --count"));
}

#[test]
fn generated_ci_workflow_of_a_go_course_gets_the_limits_without_the_hidden_tests() {
    let dir = TestDir::new();
    dir.write("course/src/go.mod", "module lab");
    dir.write("course/src/raft/raft_test.go", "package raft");
    let settings = "count = 7\nhidden = ['secret']\n[limits]\nrpc-limit = 5\n\
                    [tests.'2a/secret']\nrpc-limit = 6\n[go]\nrace = true\ntests = 'course'\n";
    dir.write("staff.toml", settings);
    run_for_output(&dir, "setup course --ci gitlab --config staff.toml", 0);
    let workflow = read(&dir.path("course/.gitlab-ci.yml"));
    let command = "run --config ci/course/grader.toml --tests . --count 7\n";
    assert!(workflow.contains(command), "{workflow}");
    let copy = read(&dir.path("course/ci/course/grader.toml"));
    assert!(copy.contains("rpc-limit = 5") && copy.contains("race = true"), "{copy}");
    assert!(!copy.contains("secret") && !copy.contains("course"), "{copy}");
}

#[test]
#[ignore = "slow"]
fn setup_copies_the_starter_code_into_the_autograder() {
    let dir = TestDir::new();
    run_for_output(&dir, "new raft lab --language python", 0);
    dir.write("lab/util.py", "SEVEN = 7");
    dir.write("course.toml", "starter = 'lab'");
    run_for_output(&dir, "setup lab --ci classroom50 --config course.toml", 0);
    assert_eq!(read(&dir.path("lab/classroom50/starter/util.py")), "SEVEN = 7");
    assert!(read(&dir.path("lab/classroom50/grader.toml")).contains("starter = \"starter\""));
    assert_eq!(
        run_for_output(&dir, "setup lab --config course.toml", 0),
        "all files are up to date\n"
    );
}

#[test]
#[ignore = "slow"]
fn generated_autograder_uses_course_settings_instead_of_student_settings() {
    let dir = dir_with_toolkit();
    run_for_output(&dir, "new raft lab", 0);
    let setup = |words: &str| dir.plain_grader(words).envs(toolkit_env(&dir));
    let settings = || read(&dir.path("lab/classroom50/grader.toml"));
    dir.write("lab/grader.toml", "count = 7");
    setup("setup --ci classroom50").current_dir(dir.path("lab")).assert().success();
    assert!(settings().contains("\ncount = 9\n"), "{}", settings());

    dir.write("course.toml", "suite = ['s']\nhidden = ['^s/']\n[points.suites]\ns = 40");
    setup("setup lab --config course.toml").assert().success();
    assert!(["s = 40", "^s/"].iter().all(|text| settings().contains(text)), "{}", settings());
    setup("setup").current_dir(dir.path("lab")).assert().code(2);
    dir.write("course.toml", "suite = ['s']\n[profile.exam.points.suites]\ns = 50");
    setup("setup lab --config course.toml --profile exam").assert().success();
    setup("setup lab --config course.toml").assert().code(2);
    assert!(settings().contains("s = 50"), "{}", settings());
    dir.write("course.toml", "suite = ['s']\n[profile.exam.points.suites]\nmistyped = 40");
    setup("setup lab --config course.toml --profile exam").assert().code(2);
}

#[test]
#[ignore = "slow"]
fn setup_does_not_write_through_a_symlink() {
    let dir = TestDir::new();
    run_for_output(&dir, "new raft lab", 0);
    symlink(dir.write("shared.yml", "ours"), dir.path("lab/.gitlab-ci.yml")).expect("linked");
    assert!(run_for_output(&dir, "setup lab --ci gitlab", 0).contains(".gitlab-ci.yml.new"));
    assert_eq!(read(&dir.path("shared.yml")), "ours");
}

#[test]
#[ignore = "slow"]
fn setup_keeps_changed_files_in_a_starter_without_checksums() {
    let dir = TestDir::new();
    run_for_output(&dir, "new raft lab --language python --ci gitlab", 0);
    fs::remove_file(dir.path("lab/.devcontainer/written.toml")).expect("removed");
    let current = read(&dir.path("lab/.gitlab-ci.yml"));
    let unknown = "grade:\n  before: ci/grader.tar.gz nothing\n  script: grader run part1\n";
    dir.write("lab/.gitlab-ci.yml", unknown);
    let output = run_for_output(&dir, "setup lab", 0);
    assert_eq!(output.matches("The new version is in").count(), 1, "{output}");
    assert_eq!(read(&dir.path("lab/.gitlab-ci.yml")), unknown);
    assert_eq!(read(&dir.path("lab/.gitlab-ci.yml.new")), current);
}

#[test]
fn setup_generates_ci_and_devcontainer_files_for_a_go_course() {
    let dir = TestDir::new();
    dir.write("course/src/go.mod", "module lab");
    dir.write("course/src/raft/raft_test.go", "package raft");
    run_for_output(&dir, "setup course --ci github", 0);
    let read = |file: &str| read(&dir.path("course").join(file));
    assert!(read(".github/workflows/grade.yml").contains("grader run --tests . --count 5\n"));
    assert!(read(".devcontainer/install.sh").contains(" go install)\n"));
    assert!(read(".devcontainer/README.md").contains("seccomp=unconfined"));
    assert!(read(".devcontainer/README.md").contains("/opt/toolkit/docs/go.md"));
    assert!(read(".devcontainer/devcontainer.json").contains("seccomp=unconfined"));
    assert!(
        run_for_output(&dir, "setup course --ci gradescope", 2)
            .contains("needs the course's tests")
    );
}

#[test]
#[ignore = "slow"]
fn setup_rejects_invalid_settings_and_folders() {
    let dir = TestDir::new();
    let download = |url: &str, sum: &str| {
        dir.write("course.toml", &format!("[download.aarch64]\nurl = '{url}'\nsha256 = '{sum}'"));
    };
    let sum = "ab".repeat(32);
    download("https://127.0.0.1/any.tar.gz", &format!("sha256:{sum}"));
    run_for_output(&dir, "new raft lab --config course.toml", 0);
    let before = read(&dir.path("lab/.devcontainer/install.sh"));
    assert!(before.contains(&format!("any.tar.gz {sum} ")), "{before}");

    let mut all = run_for_output(&dir, "setup lab", 2);
    let old = "https://127.0.0.1/grader-0.9.0-aarch64-linux.tar.gz";
    for (url, sum) in [(old, &*sum), ("/home/me/a", &sum), ("https://127.0.0.1", "ab")] {
        download(url, sum);
        all += &run_for_output(&dir, "setup lab --config course.toml", 2);
    }
    all += &run_for_output(&dir, "setup nowhere", 2);
    all += &run_for_output(&dir, "setup pids", 2);
    dir.write("lab/src/lib.rs", "// .raft::<Server>()");
    dir.write("none.toml", "");
    all += &run_for_output(&dir, "setup lab --config none.toml", 2);
    snapbox::assert_data_eq!(
        all,
        str![[r#"
error: the files in `lab` were generated from a course's settings file, which is also needed to update them. Repeat the command with `--config FILE`
error: `url` in the `[download.aarch64]` table refers to the archive `grader-0.9.0-aarch64-linux`, but this `grader` needs `grader-[..]-aarch64-linux.tar.gz`. Set `url` and `sha256` to the address and checksum of the needed archive
error: course.toml:2: expected a URL that starts with `https://` or `http://`. The line is `url = '/home/me/a'`
error: course.toml:3: expected a SHA-256 checksum (the 64 hexadecimal digits that `sha256sum` prints). The line is `sha256 = 'ab'`
error: there is no folder `nowhere`. To create a new package, run `grader new`
error: the folder `pids` contains no Cargo.toml, no node.toml and no Go tests. Specify the folder of a package or of a Go course
error: cannot detect which lab the package in `lab` implements. Specify the lab with `--lab`, for example `--lab raft`

"#]]
    );
    assert_eq!(read(&dir.path("lab/.devcontainer/install.sh")), before);
}

/// Runs `git ARGS` in the folder `lab`, and returns its output.
fn git(dir: &TestDir, args: &str) -> String {
    let mut git = dir.process(Path::new("git"));
    let output = git.args(args.split(' ')).current_dir(dir.path("lab")).output().expect("git");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("a text")
}

fn assert_git_adds_no_autograder(dir: &TestDir) {
    assert!(dir.path("lab/autograder.zip").is_file() && dir.path("lab/classroom50").is_dir());
    git(dir, "init");
    git(dir, "add .");
    let added = git(dir, "ls-files");
    assert!(added.contains("README.md"), "{added}");
    assert!(!added.contains("autograder") && !added.contains("classroom50"), "{added}");
}

#[test]
#[ignore = "slow"]
fn git_adds_no_autograder_in_a_new_starter() {
    for kind in ["raft", "raft --language python"] {
        let dir = TestDir::new();
        run_for_output(&dir, &format!("new {kind} lab --ci gradescope,classroom50"), 0);
        assert_git_adds_no_autograder(&dir);
    }
}

#[test]
#[ignore = "slow"]
fn git_adds_no_autograder_after_setup_in_a_folder_with_its_own_gitignore() {
    let dir = TestDir::new();
    run_for_output(&dir, "new raft lab --language python", 0);
    let own_lines = "/autograder.zip\n!*.zip\n/notes";
    dir.write("lab/.gitignore", own_lines);
    dir.write("lab/autograder.zip", "an older autograder");
    run_for_output(&dir, "setup lab --ci gradescope,classroom50", 0);
    assert!(dir.path("lab/autograder.zip.new").is_file());
    assert_git_adds_no_autograder(&dir);
    let patterns = read(&dir.path("lab/.gitignore"));
    assert!(patterns.starts_with(&format!("{own_lines}\n")), "{patterns}");
    run_for_output(&dir, "setup lab", 0);
    assert_eq!(read(&dir.path("lab/.gitignore")), patterns);

    git(&dir, "add --force classroom50");
    let refusal = run_for_output(&dir, "setup lab", 2);
    assert!(refusal.contains("`git rm -r --cached classroom50`"), "{refusal}");
    dir.write("lab/.gitignore", &format!("!/classroom50\n{patterns}"));
    run_for_output(&dir, "setup lab", 0);
}
