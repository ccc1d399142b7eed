//! Tests of the `grader replay` command lines that reports print for failures. They cover the
//! reports of a class and paths with unusual characters.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::toolkit::{dir_with_toolkit, grader, lib_source, toolkit_env, write_submission};
use crate::{TestDir, grader_path, read_json, shell_word};

/// Runs the command `line` with bash in `folder`, as if a user pasted it. `GRADER_TOOLKIT` is not
/// set, so the command must specify the toolkit.
fn run_in_shell(dir: &TestDir, folder: &Path, line: &str) -> Output {
    let grader_folder = grader_path().parent().expect("a folder").display().to_string();
    let path = format!("{grader_folder}:{}", std::env::var("PATH").expect("a path"));
    let env_vars = toolkit_env(dir).into_iter().filter(|(name, _)| name != "GRADER_TOOLKIT");
    let mut shell = Command::new("bash");
    dir.isolate(&mut shell).current_dir(folder).envs(env_vars).env("PATH", path);
    shell.env("CARGO_TARGET_DIR", dir.path("target"));
    shell.args(["-c", line]).output().expect("a shell")
}

/// Runs the replay command `line` in `folder`, and asserts that the run fails by exceeding the RPC
/// limit.
fn assert_exceeds_rpc_limit(dir: &TestDir, folder: &Path, line: &str) {
    let Output { status, stdout, stderr } = run_in_shell(dir, folder, line);
    let (out, err) = (String::from_utf8_lossy(&stdout), String::from_utf8_lossy(&stderr));
    assert_eq!(status.code(), Some(100), "{line}\n{out}{err}");
    assert!(out.contains("failed: RPC limit: it rpc-limits\n"), "{line}\n{out}{err}");
}

/// Returns the replay commands in `text` that start with the program `grader`, sorted and without
/// duplicates. The option `--log` is removed, because it only selects a view of the same run.
fn replay_commands(grader: &str, text: &str) -> Vec<String> {
    let start = format!("{grader} replay ");
    let text = text.replace("&#x27;", "'").replace("&#x2f;", "/");
    let extract_line = |(offset, _)| {
        let end = text[offset..].find(['\n', '<', '"']).expect("an end");
        text[offset..offset + end].trim_end_matches(" --log").to_owned()
    };
    let mut lines: Vec<String> = text.match_indices(&start).map(extract_line).collect();
    lines.sort();
    lines.dedup();
    lines
}

#[test]
#[ignore = "slow"]
fn replay_commands_in_class_reports_reproduce_the_failures() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann lee"), "raft", &lib_source("good"));
    dir.write("grader.toml", "[suites.s]\nrpc-limit = 5\n[class]\nhtml = true\n");
    grader(&dir, "class class --count 2 --seed 1").assert().success();
    let text = |file: &str| {
        fs::read_to_string(dir.path("class-grades/reports/ann lee").join(file)).expect("a report")
    };
    let ours = shell_word(grader_path());
    let shown = replay_commands(&ours, &text("report.txt"));
    assert_eq!(shown.len(), 2, "{shown:?}");
    for file in ["report.html", "report.json"] {
        assert_eq!(replay_commands(&ours, &text(file)), shown, "in {file}");
    }
    // Run the commands outside the folder of the settings file, to check that they contain the
    // settings as flags.
    for line in shown {
        assert!(line.contains(" --rpc-limit 5"), "{line}");
        assert_exceeds_rpc_limit(&dir, Path::new("/"), &line);
    }
    // The commands in the student's report do not use the instructor's paths, because the student
    // has the package in a different folder.
    let student_commands = replay_commands("grader", &text("student.txt"));
    assert_eq!(student_commands.len(), 2, "{student_commands:?}");
    assert_eq!(replay_commands("grader", &text("student.html")), student_commands);
    for line in student_commands {
        let line = format!("{line} --toolkit {}", shell_word(&dir.path("toolkit")));
        assert_exceeds_rpc_limit(&dir, &dir.path("class/ann lee"), &line);
    }
}

#[test]
#[ignore = "slow"]
fn printed_replay_command_quotes_special_characters_in_paths() {
    let dir = dir_with_toolkit();
    let odd: [&[u8]; 4] =
        [b"it's \"here\" $HOME", b"two\nlines", b"no\xfftext", "\u{202e}".as_bytes()];
    for name in odd {
        let folder: PathBuf = dir.path("").join(OsStr::from_bytes(name)).join("mine");
        fs::create_dir_all(&folder).expect("made");
        write_submission(&folder, "mine", &lib_source("good"));
        let words = "run --suite s --test one --seed 1 --rpc-limit 7 --json report.json -S";
        grader(&dir, words).arg(&folder).assert().code(100);
        let report = read_json(&dir.path("report.json"));
        let line = report["suites"][0]["tests"][0]["failures"][0]["replay"].as_str();
        assert_exceeds_rpc_limit(&dir, Path::new("/"), line.expect("a line"));
    }
}

#[test]
fn printed_replay_command_keeps_the_build_settings() {
    let dir = dir_with_toolkit();
    let unsafe_code = "\npub fn f(x: &i32) -> i32 { unsafe { *std::ptr::from_ref(x) } }";
    write_submission(&dir.path("mine"), "mine", &(lib_source("good") + unsafe_code));
    dir.write("grader.toml", "[build]\nallow-unsafe = true\n[limits]\nrpc-limit = 3\n");
    let _ = grader(&dir, "run -S mine --suite s --seed 1 --json report.json").assert().code(100);
    let text = fs::read_to_string(dir.path("report.json")).expect("a report");
    for line in replay_commands(&shell_word(grader_path()), &text) {
        assert_exceeds_rpc_limit(&dir, Path::new("/"), &line);
    }
    // Without `--config`, a replay in the submission's folder finds the settings file in the parent
    // folder.
    let line = "grader replay --test s/one --seed 1 --clock sim --rpc-limit 3";
    let output = run_in_shell(&dir, &dir.path("mine"), &format!("{line} --toolkit ../toolkit"));
    assert_eq!(output.status.code(), Some(100), "{output:?}");
}
