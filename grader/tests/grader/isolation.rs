//! Tests of which runs use a single process instead of full isolation, and of how reports and
//! replay commands record the isolation mode.

use std::fs;

use confine::files::Links;
use confine::walk::Walk;
use serde_json::Value;
use snapbox::cmd::Command;

use crate::toolkit::{
    dir_with_toolkit, dir_with_unbuilt_toolkit, grader, lib_source, write_submission,
};
use crate::{TestDir, read_json};

/// A static variable, which all servers in one process share.
const COUNTER: &str =
    "pub static COUNTER: std::sync::atomic::AtomicU8 = std::sync::atomic::AtomicU8::new(0);";

/// Creates a test folder with the submission `mine`. `behaviour` determines the results of its
/// runs.
fn dir_with_submission(behaviour: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &lib_source(behaviour));
    dir
}

/// Returns a command that runs `grader ARGS` in the submission's folder.
fn grader_in_submission(dir: &TestDir, args: &str) -> Command {
    grader(dir, args).current_dir(dir.path("mine"))
}

fn run_and_read_report(dir: &TestDir, command: Command, code: i32) -> Value {
    command.arg("--json").arg(dir.path("report.json")).assert().code(code);
    read_json(&dir.path("report.json"))
}

#[test]
#[ignore = "slow"]
fn full_isolation_is_the_default_except_for_local_ungraded_runs() {
    let dir = dir_with_submission("good");
    dir.write("points.toml", "[points]\nflaky = 'proportional'\n");
    dir.write("none.toml", "isolation = 'none'\n");
    let local_run = |more: &str| grader_in_submission(&dir, &format!("run --count 3 {more}"));
    let cases = [
        (local_run(""), "none"),
        (local_run("--reference"), "none"),
        (local_run("--isolation full"), "full"),
        (local_run("").env("GRADER_ISOLATION", "none"), "none"),
        (local_run("--config ../none.toml"), "none"),
        (local_run("-S ."), "full"),
        (local_run("-S . --isolation auto"), "full"),
        (local_run("-S . --isolation none"), "none"),
        (local_run("").env("CI", "true"), "full"),
        (local_run("--config ../points.toml"), "full"),
        (local_run("--gradescope ../results.json"), "full"),
        (local_run("--shard 1/1 --seed 1 --part ../part.jsonl"), "full"),
        (local_run("--clock real"), "full"),
        (grader_in_submission(&dir, "run"), "none"),
    ];
    for (number, (command, expected)) in cases.into_iter().enumerate() {
        assert_eq!(
            run_and_read_report(&dir, command, 0)["sandbox"]["isolation"],
            expected,
            "case {number}"
        );
    }

    write_submission(&dir.path("class/ada"), "ada", &lib_source("good"));
    grader(&dir, "class class --count 3").assert().success();
    let graded = read_json(&dir.path("class-grades/reports/ada/report.json"));
    assert_eq!(graded["sandbox"]["isolation"], "full");
}

#[test]
#[ignore = "slow"]
fn first_runs_are_isolated_only_if_the_submission_defines_a_variable() {
    let with_variables = [
        COUNTER,
        "static A: Mutex<u8> = Mutex::new(1); pub fn a() -> u8 { *A.lock().unwrap() }",
        "static A: OnceLock<u8> = OnceLock::new(); pub fn a(n: u8) -> u8 { *A.get_or_init(|| n) }",
        "static A: LazyLock<Vec<u8>> = LazyLock::new(Vec::new); pub fn a() -> usize { A.len() }",
        "thread_local!(static A: Cell<u8> = Cell::new(1)); pub fn a(n: u8) -> u8 { A.replace(n) }",
        "thread_local!(static A: Cell<u8> = const { Cell::new(0) }); \
         pub fn a(n: u8) -> u8 { A.replace(n) }",
        "#[inline] pub fn a<T>() -> bool { static A: Once = Once::new(); A.is_completed() }",
        "macro_rules! count { () => {{ static A: AtomicU8 = AtomicU8::new(0); &A }} } \
         pub fn a() -> u8 { count!().fetch_add(1, Ordering::SeqCst) }",
    ];
    let without_variables = [
        "",
        "pub const A: Mutex<u8> = Mutex::new(0); pub fn a() -> bool { A.lock().is_ok() }",
        "pub static A: [u64; 3] = [1, 2, 3]; pub static B: &[&str] = &[\"b\"];",
        "pub static A: &(dyn Fn() -> String + Sync) = &|| format!(\"{:?}\", vec![1]);",
    ];
    let imports = "use std::{cell::*, sync::*, sync::atomic::*};";
    let dir = dir_with_toolkit();
    let cases = with_variables.map(|code| (code, "auto"));
    for (code, expected) in cases.into_iter().chain(without_variables.map(|code| (code, "none"))) {
        write_submission(&dir.path("mine"), "mine", &(lib_source("good") + imports + code));
        let report = run_and_read_report(&dir, grader_in_submission(&dir, "run --count 2"), 0);
        assert_eq!(report["sandbox"]["isolation"], expected, "{code}");
    }
    dir.write("unsafe.toml", "[build]\nallow-unsafe = true\n");
    for (count, expected) in [(1, "full"), (2, "auto")] {
        let run = format!("run --config ../unsafe.toml --count {count}");
        let report = run_and_read_report(&dir, grader_in_submission(&dir, &run), 0);
        assert_eq!(report["sandbox"]["isolation"], expected);
    }
}

#[test]
#[ignore = "slow"]
fn own_code_without_statics_needs_neither_a_node_nor_a_separate_judge() {
    let dir = dir_with_unbuilt_toolkit("s");
    write_submission(&dir.path("mine"), "mine", &lib_source("bad"));
    let target = dir.path("target");
    let count = |name: &str| {
        let entries = Walk::new(&target, Links::Refused).flatten();
        entries.filter(|entry| entry.kind.is_file() && entry.name() == name).count()
    };
    for (command, code) in [
        ("run", 100),
        ("run --clock real", 100),
        ("run --count 2 --json ../report.json", 100),
        ("replay ../report.json", 0),
        ("replay --test s/one --seed 1", 100),
        ("list", 0),
        ("test-program", 0),
    ] {
        grader_in_submission(&dir, command).assert().code(code);
        assert_eq!((count("submission"), count("judge")), (1, 0), "{command}");
    }
    // A printed replay command without `--isolation` repeats an isolated run.
    let replay = "replay --test s/one --seed 1 --was 3fa91c";
    grader_in_submission(&dir, replay).output().expect("started");
    assert!(count("submission") == 2 && count("judge") > 0);
    assert_eq!(count("libmine.rlib"), 1);
}

#[test]
#[ignore = "slow"]
fn settings_file_in_a_submission_cannot_disable_isolation() {
    let dir = dir_with_submission("good");
    dir.write("mine/grader.toml", "isolation = 'none'\n");
    let refused = grader_in_submission(&dir, "run --count 3").assert().code(2);
    let stderr = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
    assert!(stderr.contains("may not set `isolation`"), "{stderr}");
    grader(&dir, "run --count 3 -S mine").assert().code(2);
    dir.write("grader.toml", "count = 3\n");
    let named = grader(&dir, "run -S mine");
    assert_eq!(run_and_read_report(&dir, named, 0)["sandbox"]["isolation"], "full");

    dir.write("mine/grader.toml", "isolation = 'full'\n");
    let report = run_and_read_report(&dir, grader_in_submission(&dir, "run --count 3"), 0);
    assert_eq!(report["sandbox"]["isolation"], "full");
}

#[test]
#[ignore = "slow"]
fn replay_command_includes_the_isolation_mode_of_the_failed_run() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &(lib_source("flaky") + COUNTER));
    let mut seen = Vec::new();
    // With some of these seeds the first run fails, which is fully isolated. With other seeds only
    // a later run fails, which uses a single process.
    for seed in 1..=6 {
        let run = grader_in_submission(
            &dir,
            &format!("run --count 20 --failfast --jobs 1 --seed {seed}"),
        );
        run.args(["--json", "../report.json"]).assert().failure();
        let test = &read_json(&dir.path("report.json"))["suites"][0]["tests"][0];
        let isolation = if test["runs"] == 1 { "full" } else { "none" };
        let line = test["failures"][0]["replay"].as_str().expect("a line");
        assert_eq!(line.contains("--isolation none"), isolation == "none", "{test:#}");
        grader_in_submission(&dir, "replay ../report.json").assert().success();
        seen.push(isolation);
    }
    assert!(seen.contains(&"full") && seen.contains(&"none"), "{seen:?}");
}

#[test]
#[ignore = "slow"]
fn cached_toolkit_is_rebuilt_after_a_source_change() {
    let dir = dir_with_submission("good");
    let run = || grader(&dir, "run --reference --count 2");
    run().assert().success();
    run().assert().success();
    assert!(
        fs::read_dir(dir.path("target/grader/cargo"))
            .is_ok_and(|mut entries| entries.next().is_some())
    );
    dir.write("toolkit/reference/src/lib.rs", &lib_source("bad"));
    run().assert().code(100);
}
