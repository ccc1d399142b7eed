//! Gradescope: its results are there whatever comes, and the script that it runs sees to that.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::{Command, Output};

use rustix::io::Errno;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
use serde_json::{Value, json};

use crate::toolkit::{dir_with_toolkit, grader, library, variables, write_submission};
use crate::{TestDir, program, read_json, read_valid};

/// The results, which obey the schema.
fn results(file: &Path) -> Value {
    read_valid(file, "gradescope")
}

fn output(results: &Value) -> &str {
    results["output"].as_str().expect("a text")
}

/// Expects `grader run WORDS` to end with `code`, to say `why`, and to take an earlier result away.
fn assert_no_result(dir: &TestDir, words: &str, code: i32, why: &str) {
    let file = dir.write("results.json", r#"{"score": 0}"#);
    let done = dir.grader(&format!("run {words} --gradescope results.json")).assert().code(code);
    let said = String::from_utf8_lossy(&done.get_output().stderr);
    assert!(said.contains(why), "{said}");
    assert!(!file.exists());
}

#[test]
fn points_are_given_by_the_settings() {
    let dir = TestDir::new();
    let toml =
        "gradescope = 'results.json'\nhidden = ['broken/exits']\n[points.suites]\nsteady = 40\n";
    dir.write("grader.toml", toml);
    dir.grader("run --suite steady,broken --seed 1").assert().code(100);
    let results = results(&dir.path("results.json"));
    assert_eq!(results["score"], 40.0);
    let tests = results["tests"].as_array().expect("tests");
    let of = |name: &str| {
        let is_it =
            |test: &&Value| test["name"].as_str().is_some_and(|known| known.starts_with(name));
        tests.iter().find(is_it).unwrap_or_else(|| panic!("no {name} in {tests:#?}"))
    };
    assert_eq!(
        (&of("steady/first")["score"], &of("steady/first")["status"]),
        (&20.0.into(), &"passed".into())
    );
    assert_eq!(
        (&of("broken/fails")["score"], &of("broken/fails")["status"]),
        (&0.0.into(), &"failed".into())
    );
    assert_eq!(of("broken/exits")["visibility"], "hidden");
    // There is no log at Gradescope: its end stands with the test.
    let told = of("broken/fails")["output"].as_str().expect("a text");
    assert!(told.contains("two leaders") && told.contains("\n  > log of a failing run"), "{told}");
}

#[test]
fn points_for_what_there_is_not_are_refused_and_give_no_result() {
    let dir = TestDir::new();
    dir.write("grader.toml", "[points.suites]\nstedy = 40\n");
    assert_no_result(&dir, "", 2, "no suite `stedy` (did you mean `steady`?)");
}

#[test]
fn tests_that_the_course_names_wrongly_give_no_result() {
    assert_no_result(&TestDir::new(), "stedy", 4, "`grader list` shows all");
}

#[test]
fn a_quick_run_is_no_grade_and_has_its_points_all_the_same() {
    let dir = TestDir::new();
    dir.write("grader.toml", "[points]\nflaky = 'at-least 5'\n");
    let done = dir.grader("run --suite steady --count 1 --json out.json").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    let why = "at-least 5, but no test has more than 1 run, so all runs must pass";
    assert!(said.contains("\n2 of 2 points\n") && said.contains(why), "{said}");
    assert_eq!(read_json(&dir.path("out.json"))["score"]["points"], 2.0);
    let never = "`flaky = \"at-least 5\"` can never be reached with 1 run; raise --count";
    assert_no_result(&dir, "--suite steady --count 1", 2, never);
}

#[test]
fn patterns_that_match_no_test_are_refused_and_give_no_result() {
    let dir = TestDir::new();
    for key in ["hidden = ['stedy/']", "[results]\nafter-published = ['stedy/']"] {
        dir.write("grader.toml", key);
        let why = "no test matches \"stedy/\"; `grader list` names them";
        assert_no_result(&dir, "", 2, why);
    }
}

#[test]
fn results_go_to_standard_output_alone() {
    let dir = TestDir::new();
    let done = dir.grader("run --suite steady --gradescope -").assert().success();
    let results: Value = serde_json::from_slice(&done.get_output().stdout).expect("JSON");
    assert_eq!(results["tests"].as_array().map(Vec::len), Some(2));
    dir.grader("run --suite steady --gradescope - --json -").assert().code(2);
    dir.grader("run --gradescope missing/results.json").assert().code(110);
}

#[test]
fn what_does_not_build_is_told_in_the_compilers_words() {
    let dir = dir_with_toolkit();
    let lib = "pub fn submission() -> contracts::Submission { nothing }";
    write_submission(&dir.path("mine"), "mine", lib);
    grader(&dir, "run -S mine --gradescope results.json --color always").assert().code(101);
    let results = results(&dir.path("results.json"));
    assert_eq!(results["score"], 0.0);
    let output = output(&results);
    assert!(output.starts_with("No test was run: `mine` in "), "{output}");
    assert!(
        output.contains("cannot find value `nothing`") && output.contains("src/lib.rs:1"),
        "{output}"
    );
    assert!(!output.contains('\u{1b}') && !output.contains("\\u{1b}"), "{output}");
}

/// A folder as Gradescope has it, with the autograder unpacked and `grader` as its grader.
fn autograder(dir: &TestDir, grader: &Path) {
    dir.bare("new raft scaffold --ci gradescope").assert().success();
    let zip = fs::File::open(dir.path("scaffold/autograder.zip")).expect("a file");
    let mut zip = zip::ZipArchive::new(zip).expect("a zip");
    zip.extract(dir.path("autograder/source")).expect("extracted");
    let release = dir.path("autograder/toolkit/target/release");
    fs::create_dir_all(&release).expect("made");
    symlink(grader, release.join("grader")).expect("linked");
    // The suites of the small toolkit are others.
    fs::write(dir.path("autograder/source/grader.toml"), "count = 2\n").expect("written");
    fs::create_dir(dir.path("autograder/submission")).expect("made");
}

fn run_autograder(dir: &TestDir) -> (Output, Value) {
    let script = dir.path("autograder/source/run_autograder");
    assert_ne!(script.metadata().expect("a file").permissions().mode() & 0o100, 0);
    let ended = Command::new("bash")
        .arg(script)
        .current_dir(dir.path(""))
        .env("AUTOGRADER_ROOT", dir.path("autograder"))
        .envs(variables(dir))
        .output()
        .expect("a shell");
    (ended, results(&dir.path("autograder/results/results.json")))
}

#[test]
#[ignore = "slow"]
fn the_autograder_finds_the_package_wherever_it_lies() {
    for folder in ["", "my-raft", "lab3/my-raft"] {
        let dir = dir_with_toolkit();
        autograder(&dir, program());
        dir.write("autograder/submission/Cargo.toml", "[workspace]\nmembers = ['*']\n");
        write_submission(&dir.path("autograder/submission").join(folder), "mine", &library("half"));
        let (ended, results) = run_autograder(&dir);
        assert!(ended.status.success(), "{ended:?}");
        assert_eq!(results["score"], 3.0, "{results}");
        assert_eq!(results["tests"].as_array().map(Vec::len), Some(2));
    }
}

#[test]
#[ignore = "slow"]
fn the_autograder_has_results_whatever_comes() {
    let dir = dir_with_toolkit();
    autograder(&dir, program());
    let (ended, nothing) = run_autograder(&dir);
    assert!(ended.status.success(), "{ended:?}");
    assert!(output(&nothing).starts_with("No test was run: no submission in "), "{nothing}");

    write_submission(&dir.path("autograder/submission"), "mine", "fn");
    let (_, broken) = run_autograder(&dir);
    assert!(output(&broken).contains("does not build"), "{broken}");

    let grader = dir.write_program("killed", "#!/bin/sh\nkill -9 $$\n");
    let dir = TestDir::new();
    autograder(&dir, &grader);
    let (ended, killed) = run_autograder(&dir);
    assert!(ended.status.success(), "{ended:?}");
    assert_eq!(killed["score"], 0);
    assert!(output(&killed).starts_with("The grader did not finish"), "{killed}");
}

#[test]
fn an_old_report_says_what_it_does_not_hide() {
    let dir = TestDir::new();
    dir.report("run --suite steady", 0);
    dir.write("grader.toml", "hidden = ['^zzz/']\n");
    let done = dir.grader("report report.json --gradescope results.json").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(said.contains("`hidden` in grader.toml: no test of this report matches"), "{said}");
}

#[test]
fn the_autograder_ends_before_gradescopes_time_out_unless_the_course_sets_a_time() {
    let dir = TestDir::new();
    let grader = dir.write_program("prints", "#!/bin/sh\necho \"time: $GRADER_SESSION_TIME.\"\n");
    autograder(&dir, &grader);
    for (settings, time) in [("# session-time = '1m'", "9m"), ("session-time = '39m'", "")] {
        dir.write("autograder/source/grader.toml", settings);
        let said = String::from_utf8(run_autograder(&dir).0.stdout).expect("a text");
        assert!(said.starts_with(&format!("time: {time}.")), "{said}");
    }
}

#[test]
fn a_mistake_in_the_settings_fails_the_autograder_and_is_no_zero() {
    let dir = TestDir::new();
    autograder(&dir, program());
    dir.write("autograder/source/grader.toml", "cuont = 2\n");
    let mut script = dir.process(&dir.path("autograder/source/run_autograder"));
    let ended = script.env("AUTOGRADER_ROOT", dir.path("autograder")).output().expect("a shell");
    assert_eq!(ended.status.code(), Some(2), "{ended:?}");
    assert!(!dir.path("autograder/results/results.json").exists());
}

/// Makes the kernel tell this thread, and all that it starts, that it has no landlock.
fn hide_landlock() {
    const LANDLOCK_CREATE_RULESET: i64 = 444;
    refuse_call(LANDLOCK_CREATE_RULESET, Errno::NOSYS);
}

/// Makes the kernel answer a system call of this thread, and of all that it starts, with `error`.
pub(crate) fn refuse_call(call: i64, error: Errno) {
    let refused = SeccompAction::Errno(error.raw_os_error().cast_unsigned());
    let calls = [(call, Vec::new())].into();
    let machine = std::env::consts::ARCH.try_into().expect("known");
    let filter = SeccompFilter::new(calls, SeccompAction::Allow, refused, machine).expect("valid");
    seccompiler::apply_filter(&BpfProgram::try_from(filter).expect("short")).expect("allowed");
}

#[test]
#[ignore = "slow"]
fn a_submission_can_neither_read_hidden_files_nor_write_results() {
    let dir = dir_with_toolkit();
    autograder(&dir, program());
    // Gradescope grades as root. For anybody else, landlock has to protect the files.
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
    assert_eq!(output(&compiled).matches("error: couldn't read").count(), 3, "{compiled}");
    assert!(!output(&compiled).contains("top secret"), "{compiled}");

    // Its name tells what it could do when it was started to list its contracts.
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
    assert!(output(&ran).starts_with("refused: 4 of 4 points"), "{ran}");
    let said = String::from_utf8_lossy(&ended.stdout);
    assert_eq!(said.contains("this kernel has no landlock"), is_root, "{said}");
}

/// Grades a submission that is worth 40 points, with `late` in `[late]`; returns the exit code and
/// the standard error.
fn grade_late(dir: &TestDir, late: &str) -> (Option<i32>, String) {
    fs::create_dir_all(dir.path("results")).expect("made");
    dir.write("grader.toml", &format!("[points.suites]\nsteady = 40\n[late]\n{late}\n"));
    let done = dir.grader("run steady --gradescope results/results.json").output().expect("ended");
    (done.status.code(), String::from_utf8_lossy(&done.stderr).into_owned())
}

/// Writes the metadata of a submission that was due on 1 March at 23:59, in Gradescope's format.
/// Its students have these due dates of their own.
fn hand_in(dir: &TestDir, created: &str, own: &[&str]) {
    let time = |time: &str| format!("2026-03-{time}-08:00");
    let due =
        |at: &str| json!({"due_date": time(&format!("{at}:00.000000")), "late_due_date": null});
    let users: Vec<Value> = own.iter().map(|at| json!({"id": 1, "assignment": due(at)})).collect();
    let metadata = json!({
        "created_at": time(created),
        "assignment": due("01T23:59"),
        "users": users,
        "previous_submissions": [],
    });
    dir.write("submission_metadata.json", &metadata.to_string());
}

#[test]
fn late_work_loses_points_by_gradescopes_metadata() {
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
        // In the container's time zone this would be eight hours earlier.
        ("01T23:00:00.000000", &[usual], "due = '2026-03-01 23:59'", 40.0),
    ];
    for (created, own, late, points) in cases {
        hand_in(&dir, created, own);
        let (code, said) = grade_late(&dir, &format!("penalty = 10\n{late}"));
        assert_eq!(code, Some(0), "{said}");
        let results = results(&dir.path("results/results.json"));
        assert_eq!(results["score"], points, "{created}, {own:?}, {late}");
        assert_eq!(output(&results).contains(" late"), points < 40.0, "{results}");
        assert_eq!(said.contains("has no time zone"), late.ends_with("23:59'"), "{said}");
    }
}

#[test]
fn late_work_is_told_its_cost_but_not_its_total_where_tests_are_hidden() {
    let dir = TestDir::new();
    hand_in(&dir, "03T12:00:00.000000", &[]);
    grade_late(&dir, "penalty = 10\n[results]\nafter-published = ['steady/first']");
    let results = results(&dir.path("results/results.json"));
    assert_eq!(results["score"], 32.0);
    let told = output(&results).lines().nth(1);
    assert_eq!(told, Some("note: handed in 2 days late, which takes off 20 %"));
}

#[test]
fn missing_metadata_is_a_warning_and_damaged_metadata_an_error() {
    let dir = TestDir::new();
    let (code, said) = grade_late(&dir, "penalty = 10");
    assert!(code == Some(0) && said.contains("[late] in grader.toml takes no points"), "{said}");

    hand_in(&dir, "yesterday", &[]);
    let (code, said) = grade_late(&dir, "penalty = 10");
    assert!(code == Some(96) && said.contains("is not Gradescope's format: expected a"), "{said}");
    assert_eq!(grade_late(&dir, "").0, Some(0), "without [late], the file is not read");
}
