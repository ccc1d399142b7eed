//! Tests of the Gradescope results file, and of the generated autograder script. The script must
//! write results even if the submission is missing or `grader` is killed.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::{Command, Output};

use rustix::io::Errno;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
use serde_json::{Value, json};

use crate::toolkit::{dir_with_toolkit, grader, lib_source, toolkit_env, write_submission};
use crate::{TestDir, grader_path, read_json, read_validated_json};

/// Reads a Gradescope results file, and validates it against the schema.
fn read_results(file: &Path) -> Value {
    read_validated_json(file, "gradescope")
}

fn output_text(results: &Value) -> &str {
    results["output"].as_str().expect("a text")
}

/// Asserts that `grader run ARGS` exits with `code`, prints `expected_error`, and deletes an
/// existing results file.
fn assert_no_result(dir: &TestDir, args: &str, code: i32, expected_error: &str) {
    let file = dir.write("results.json", r#"{"score": 0}"#);
    let result = dir.grader(&format!("run {args} --gradescope results.json")).assert().code(code);
    let stderr = String::from_utf8_lossy(&result.get_output().stderr);
    assert!(stderr.contains(expected_error), "{stderr}");
    assert!(!file.exists());
}

#[test]
fn gradescope_results_use_the_points_from_the_settings() {
    let dir = TestDir::new();
    let toml =
        "gradescope = 'results.json'\nhidden = ['broken/exits']\n[points.suites]\nsteady = 40\n";
    dir.write("grader.toml", toml);
    dir.grader("run --suite steady,broken --seed 1").assert().code(100);
    let results = read_results(&dir.path("results.json"));
    assert_eq!(results["score"], 40.0);
    let tests = results["tests"].as_array().expect("tests");
    let find_test = |name: &str| {
        let has_name = |test: &&Value| {
            test["name"].as_str().is_some_and(|test_name| test_name.starts_with(name))
        };
        tests.iter().find(has_name).unwrap_or_else(|| panic!("no {name} in {tests:#?}"))
    };
    assert_eq!(
        (&find_test("steady/first")["score"], &find_test("steady/first")["status"]),
        (&20.0.into(), &"passed".into())
    );
    assert_eq!(
        (&find_test("broken/fails")["score"], &find_test("broken/fails")["status"]),
        (&0.0.into(), &"failed".into())
    );
    assert_eq!(find_test("broken/exits")["visibility"], "hidden");
    // Gradescope has no log files, so the test's output includes the end of the log.
    let test_output = find_test("broken/fails")["output"].as_str().expect("a text");
    assert!(
        test_output.contains("two leaders") && test_output.contains("\n  > log of a failing run"),
        "{test_output}"
    );
}

#[test]
fn run_rejects_settings_that_give_points_to_an_unknown_suite() {
    let dir = TestDir::new();
    dir.write("grader.toml", "[points.suites]\nstedy = 40\n");
    assert_no_result(&dir, "", 2, "`stedy`, but there is no such suite (did you mean `steady`?)");
}

#[test]
fn run_writes_no_gradescope_result_for_an_unknown_test_name() {
    assert_no_result(&TestDir::new(), "stedy", 4, "Run `grader list` to see all suites and tests");
}

#[test]
fn gradescope_run_rejects_a_repeat_count_too_low_to_earn_points() {
    let dir = TestDir::new();
    dir.write("grader.toml", "[points]\nflaky = 'at-least 5'\n");
    let done = dir.grader("run --suite steady --count 1 --json out.json").assert().success();
    let stdout = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    let why = "`at-least 5`, but no test has more than 1 run, so every run must pass";
    assert!(stdout.contains("\n2 of 2 points\n") && stdout.contains(why), "{stdout}");
    assert_eq!(read_json(&dir.path("out.json"))["score"]["points"], 2.0);
    let never = "`flaky = \"at-least 5\"` requires 5 passing runs, but each test gets only 1 run. \
                 Raise `count` to at least 5";
    assert_no_result(&dir, "--suite steady --count 1", 2, never);
}

#[test]
fn run_rejects_a_hidden_tests_pattern_that_matches_nothing() {
    let dir = TestDir::new();
    for key in ["hidden = ['stedy/']", "[results]\nafter-published = ['stedy/']"] {
        dir.write("grader.toml", key);
        let why =
            "the pattern \"stedy/\", which matches no test. Run `grader list` to see all tests";
        assert_no_result(&dir, "", 2, why);
    }
}

#[test]
fn gradescope_results_can_be_written_to_stdout() {
    let dir = TestDir::new();
    let done = dir.grader("run --suite steady --gradescope -").assert().success();
    let results: Value = serde_json::from_slice(&done.get_output().stdout).expect("JSON");
    assert_eq!(results["tests"].as_array().map(Vec::len), Some(2));
    dir.grader("run --suite steady --gradescope - --json -").assert().code(2);
    dir.grader("run --gradescope missing/results.json").assert().code(110);
}

#[test]
fn gradescope_results_include_the_compile_error() {
    let dir = dir_with_toolkit();
    let lib = "pub fn submission() -> contracts::Submission { nothing }";
    write_submission(&dir.path("mine"), "mine", lib);
    grader(&dir, "run -S mine --gradescope results.json --color always").assert().code(101);
    let results = read_results(&dir.path("results.json"));
    assert_eq!(results["score"], 0.0);
    let output = output_text(&results);
    assert!(output.starts_with("No test was run: the package `mine` in "), "{output}");
    assert!(
        output.contains("cannot find value `nothing`") && output.contains("src/lib.rs:1"),
        "{output}"
    );
    assert!(!output.contains('\u{1b}') && !output.contains("\\u{1b}"), "{output}");
}

/// Unpacks the zip file `archive` into `autograder/source`.
///
/// A subprocess writes the final files. Otherwise a process that another test spawns could inherit
/// an open script, and Linux refuses to execute a file that is open for writing.
pub(crate) fn unpack_autograder(dir: &TestDir, archive: &str) {
    let zip = fs::File::open(dir.path(archive)).expect("a file");
    let mut zip = zip::ZipArchive::new(zip).expect("a zip");
    zip.extract(dir.path("unpacked/source")).expect("extracted");
    fs::create_dir_all(dir.path("autograder")).expect("made");
    let mut copy = Command::new("cp");
    copy.args(["-a", "unpacked/source", "autograder"]).current_dir(dir.root());
    assert!(copy.status().expect("cp").success());
    fs::remove_dir_all(dir.path("unpacked")).expect("removed");
}

/// Sets up the folder layout of a Gradescope container, with the autograder unpacked and the
/// program `grader` installed.
pub(crate) fn install_autograder(dir: &TestDir, grader: &Path) {
    dir.plain_grader("new raft scaffold --ci gradescope").assert().success();
    unpack_autograder(dir, "scaffold/autograder.zip");
    let release = dir.path("autograder/toolkit/target/release");
    fs::create_dir_all(&release).expect("made");
    symlink(grader, release.join("grader")).expect("linked");
    // Replace the generated settings, because the small test toolkit has different suites.
    fs::write(dir.path("autograder/source/grader.toml"), "count = 2\n").expect("written");
    fs::create_dir(dir.path("autograder/submission")).expect("made");
}

/// Runs the autograder with `CI` set, as a course does that tests its autograder in a pipeline.
fn run_autograder(dir: &TestDir) -> (Output, Value) {
    let script = dir.path("autograder/source/run_autograder");
    assert_ne!(script.metadata().expect("a file").permissions().mode() & 0o100, 0);
    let output = Command::new("bash")
        .arg(script)
        .current_dir(dir.path(""))
        .env("AUTOGRADER_ROOT", dir.path("autograder"))
        .env("CI", "true")
        .envs(toolkit_env(dir))
        .output()
        .expect("a shell");
    (output, read_results(&dir.path("autograder/results/results.json")))
}

#[test]
#[ignore = "slow"]
fn autograder_finds_the_package_in_nested_folders() {
    for folder in ["", "my-raft", "lab3/my-raft"] {
        let dir = dir_with_toolkit();
        install_autograder(&dir, grader_path());
        dir.write("autograder/submission/Cargo.toml", "[workspace]\nmembers = ['*']\n");
        write_submission(
            &dir.path("autograder/submission").join(folder),
            "mine",
            &lib_source("half"),
        );
        let (ended, results) = run_autograder(&dir);
        assert!(ended.status.success(), "{ended:?}");
        assert_eq!(results["score"], 3.0, "{results}");
        assert_eq!(results["tests"].as_array().map(Vec::len), Some(2));
    }
}

#[test]
#[ignore = "slow"]
fn autograder_writes_results_even_if_the_build_fails_or_grader_is_killed() {
    let dir = dir_with_toolkit();
    install_autograder(&dir, grader_path());
    let (ended, nothing) = run_autograder(&dir);
    assert!(ended.status.success(), "{ended:?}");
    assert!(output_text(&nothing).starts_with("No test was run: no submission in "), "{nothing}");

    write_submission(&dir.path("autograder/submission"), "mine", "fn");
    let (_, broken) = run_autograder(&dir);
    assert!(output_text(&broken).contains("does not build"), "{broken}");

    let grader = dir.write_program("killed", "#!/bin/sh\nkill -9 $$\n");
    let dir = TestDir::new();
    install_autograder(&dir, &grader);
    let (ended, killed) = run_autograder(&dir);
    assert!(ended.status.success(), "{ended:?}");
    assert_eq!(killed["score"], 0);
    assert!(output_text(&killed).starts_with("The grader did not finish"), "{killed}");
}

#[test]
fn report_command_warns_when_a_hidden_test_pattern_matches_nothing() {
    let dir = TestDir::new();
    dir.report("run --suite steady", 0);
    dir.write("grader.toml", "hidden = ['^zzz/']\n");
    let done = dir.grader("report report.json --gradescope results.json").assert().success();
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(
        stderr.contains("of the setting `hidden` in `grader.toml` matches no test in this report"),
        "{stderr}"
    );
}

#[test]
fn autograder_time_limit_defaults_to_nine_minutes() {
    let dir = TestDir::new();
    let grader = dir.write_program("prints", "#!/bin/sh\necho \"time: $GRADER_SESSION_TIME.\"\n");
    install_autograder(&dir, &grader);
    for (settings, time) in [("# session-time = '1m'", "9m"), ("session-time = '39m'", "")] {
        dir.write("autograder/source/grader.toml", settings);
        let stdout = String::from_utf8(run_autograder(&dir).0.stdout).expect("a text");
        assert!(stdout.starts_with(&format!("time: {time}.")), "{stdout}");
    }
}

#[test]
fn autograder_fails_without_a_score_when_settings_are_invalid() {
    let dir = TestDir::new();
    install_autograder(&dir, grader_path());
    dir.write("autograder/source/grader.toml", "cuont = 2\n");
    let mut script = dir.process(&dir.path("autograder/source/run_autograder"));
    let ended = script.env("AUTOGRADER_ROOT", dir.path("autograder")).output().expect("a shell");
    assert_eq!(ended.status.code(), Some(2), "{ended:?}");
    assert!(!dir.path("autograder/results/results.json").exists());
}

/// Makes Landlock appear unsupported to this thread and to all threads and processes that it
/// starts.
pub(crate) fn hide_landlock() {
    const LANDLOCK_CREATE_RULESET: i64 = 444;
    deny_syscall(LANDLOCK_CREATE_RULESET, Errno::NOSYS);
}

/// Installs a seccomp filter that makes the system call `call` fail with `error`. The filter
/// applies to this thread and to all threads and processes that it starts.
pub(crate) fn deny_syscall(call: i64, error: Errno) {
    let deny_action = SeccompAction::Errno(error.raw_os_error().cast_unsigned());
    let calls = [(call, Vec::new())].into();
    let arch = std::env::consts::ARCH.try_into().expect("known");
    let filter = SeccompFilter::new(calls, SeccompAction::Allow, deny_action, arch).expect("valid");
    seccompiler::apply_filter(&BpfProgram::try_from(filter).expect("short")).expect("allowed");
}

#[test]
#[ignore = "slow"]
fn submission_cannot_read_secret_files_or_write_the_results_file() {
    let dir = dir_with_toolkit();
    install_autograder(&dir, grader_path());
    // Gradescope grades as root, so as root the files must be protected even without Landlock. Any
    // other user needs Landlock to protect them.
    let is_root = rustix::process::geteuid().is_root();
    if is_root {
        hide_landlock();
    }
    fs::set_permissions(dir.path(""), fs::Permissions::from_mode(0o755)).expect("its owner");
    fs::create_dir(dir.path("autograder/toolkit/engine")).expect("made");
    let secrets = ["source/hidden.go", "submission_metadata.json", "toolkit/engine/suite.rs"];
    let secrets = secrets.map(|file| dir.write(&format!("autograder/{file}"), "top secret"));
    let (results, submission) = (dir.path("autograder/results"), dir.path("autograder/submission"));

    let include = |file| format!("compile_error!(include_str!({file:?}));\n");
    write_submission(&submission, "mine", &secrets.each_ref().map(include).concat());
    let (_, compiled) = run_autograder(&dir);
    assert_eq!(output_text(&compiled).matches("error: couldn't read").count(), 3, "{compiled}");
    assert!(!output_text(&compiled).contains("top secret"), "{compiled}");

    // This submission tries to access the files when it is started to list its contracts. It
    // reports the result through its name.
    let file = results.join("results.json");
    let lib = format!(
        "pub fn submission() -> contracts::Submission {{
            let read = {secrets:?}.iter().any(|file| std::fs::read(file).is_ok());
            let wrote = std::fs::File::options().append(true).open({file:?}).is_ok();
            let listed = std::fs::read_dir({results:?}).is_ok();
            contracts::Submission(if read || wrote || listed {{ \"could\" }} else {{ \"refused\" }})
        }}"
    );
    write_submission(&submission, "mine", &lib);
    let (ended, ran) = run_autograder(&dir);
    assert!(output_text(&ran).starts_with("refused: 4 of 4 points"), "{ran}");
    let stdout = String::from_utf8_lossy(&ended.stdout);
    assert_eq!(stdout.contains("this kernel does not support landlock"), is_root, "{stdout}");
}

/// Grades a submission that is worth 40 points, with `late` as the content of the `[late]` table.
/// Returns the exit code and the standard error.
fn grade_late(dir: &TestDir, late: &str) -> (Option<i32>, String) {
    fs::create_dir_all(dir.path("results")).expect("made");
    dir.write("grader.toml", &format!("[points.suites]\nsteady = 40\n[late]\n{late}\n"));
    let output =
        dir.grader("run steady --gradescope results/results.json").output().expect("ended");
    (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
}

/// Writes Gradescope's metadata file for an assignment that is due on 1 March at 23:59. `created`
/// is the submission time, and `due_dates` has the individual due date of each student.
fn write_metadata(dir: &TestDir, created: &str, due_dates: &[&str]) {
    let time = |time: &str| format!("2026-03-{time}-08:00");
    let due = |due_date: &str| {
        let due_date = time(&format!("{due_date}:00.000000"));
        json!({"due_date": due_date, "late_due_date": null})
    };
    let users: Vec<Value> =
        due_dates.iter().map(|due_date| json!({"id": 1, "assignment": due(due_date)})).collect();
    let metadata = json!({
        "created_at": time(created),
        "assignment": due("01T23:59"),
        "users": users,
        "previous_submissions": [],
    });
    dir.write("submission_metadata.json", &metadata.to_string());
}

#[test]
fn late_penalty_is_computed_from_gradescope_metadata() {
    let dir = TestDir::new();
    let (usual, extended) = ("01T23:59", "03T23:59");
    let cases: [(&str, &[&str], &str, f64); 9] = [
        ("01T23:59:59.900000", &[usual], "", 40.0),
        ("02T00:00:00.100000", &[usual], "", 36.0),
        ("04T12:00:00.000000", &[], "", 28.0),
        ("04T12:00:00.000000", &[usual], "days = 2", 0.0),
        ("04T12:00:00.000000", &[usual, extended], "", 36.0),
        ("01T12:00:00.000000", &[usual], "due = '2026-02-28T23:59-08:00'", 36.0),
        ("03T12:00:00.000000", &[extended], "due = '2026-02-28T23:59-08:00'", 40.0),
        ("04T12:00:00.000000", &[extended], "due = '2026-03-04T23:59-08:00'", 40.0),
        // This due date has no time zone. In the container's time zone, it would be eight hours
        // earlier and the submission would be late.
        ("01T23:00:00.000000", &[usual], "due = '2026-03-01 23:59'", 40.0),
    ];
    for (created, due_dates, late, points) in cases {
        write_metadata(&dir, created, due_dates);
        let (code, stderr) = grade_late(&dir, &format!("penalty = 10\n{late}"));
        assert_eq!(code, Some(0), "{stderr}");
        let results = read_results(&dir.path("results/results.json"));
        assert_eq!(results["score"], points, "{created}, {due_dates:?}, {late}");
        assert_eq!(output_text(&results).contains(" late"), points < 40.0, "{results}");
        assert_eq!(stderr.contains("has no time zone"), late.ends_with("23:59'"), "{stderr}");
    }
}

#[test]
fn late_penalty_note_omits_the_total_score_when_tests_are_hidden() {
    let dir = TestDir::new();
    write_metadata(&dir, "03T12:00:00.000000", &[]);
    grade_late(&dir, "penalty = 10\n[results]\nafter-published = ['steady/first']");
    let results = read_results(&dir.path("results/results.json"));
    assert_eq!(results["score"], 32.0);
    let note = output_text(&results).lines().nth(1);
    assert_eq!(note, Some("note: submitted 2 days late, so the late penalty is 20 %"));
}

#[test]
fn run_warns_about_missing_metadata_but_rejects_grace_days_and_invalid_metadata() {
    let dir = TestDir::new();
    let (code, stderr) = grade_late(&dir, "penalty = 10");
    assert!(
        code == Some(0)
            && stderr
                .contains("no late penalty is applied, because the submission time is unknown"),
        "{stderr}"
    );

    let (code, stderr) = grade_late(&dir, "penalty = 10\ngrace-days = 3");
    assert!(code == Some(2) && stderr.contains("cannot apply `grace-days`"), "{stderr}");

    write_metadata(&dir, "yesterday", &[]);
    let (code, stderr) = grade_late(&dir, "penalty = 10");
    assert!(
        code == Some(96) && stderr.contains("is not a valid Gradescope metadata file: expected a"),
        "{stderr}"
    );
    assert_eq!(grade_late(&dir, "").0, Some(0), "without [late], the file is not read");
}
