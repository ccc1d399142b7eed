//! The line that repeats a failure, in the reports of a class and for paths of any kind.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::toolkit::{dir_with_toolkit, grader, library, variables, write_submission};
use crate::{TestDir, program, read_json};

/// Pastes a line into a shell, in `folder`, with no other toolkit named than the line names.
fn paste(dir: &TestDir, folder: &Path, line: &str) -> Output {
    let grader_folder = program().parent().expect("a folder").display().to_string();
    let path = format!("{grader_folder}:{}", std::env::var("PATH").expect("a path"));
    let named = variables(dir).into_iter().filter(|(name, _)| name != "GRADER_TOOLKIT");
    let mut shell = Command::new("bash");
    shell.current_dir(folder).env_clear().envs(named).env("PATH", path);
    shell.env("TMPDIR", dir.path("")).env("CARGO_TARGET_DIR", dir.path("target"));
    shell.args(["-c", line]).output().expect("a shell")
}

/// Pastes a line that repeats a run which went over the limit of RPCs.
fn goes_over_the_limit(dir: &TestDir, folder: &Path, line: &str) {
    let Output { status, stdout, stderr } = paste(dir, folder, line);
    let (out, err) = (String::from_utf8_lossy(&stdout), String::from_utf8_lossy(&stderr));
    assert_eq!(status.code(), Some(100), "{line}\n{out}{err}");
    assert!(out.contains("failed: RPC limit: it rpc-limits\n"), "{line}\n{out}{err}");
}

/// The lines of the command `grader` in a text, each once.
fn lines(grader: &str, text: &str) -> Vec<String> {
    let start = format!("{grader} replay ");
    let text = text.replace("&#x27;", "'").replace("&#x2f;", "/");
    let line = |(at, _)| {
        let end = text[at..].find(['\n', '<', '"']).expect("an end");
        text[at..at + end].to_owned()
    };
    let mut lines: Vec<String> = text.match_indices(&start).map(line).collect();
    lines.sort();
    lines.dedup();
    lines
}

#[test]
#[ignore = "slow"]
fn each_report_of_a_class_has_the_same_lines_and_they_repeat_its_failures() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann lee"), "raft", &library("good"));
    dir.write("grader.toml", "[suites.s]\nrpc-limit = 5\n[class]\nhtml = true\n");
    grader(&dir, "class class --count 2 --seed 1").assert().success();
    let text = |file: &str| {
        fs::read_to_string(dir.path("class-grades/reports/ann lee").join(file)).expect("a report")
    };
    let ours = program().display().to_string();
    let shown = lines(&ours, &text("report.txt"));
    assert_eq!(shown.len(), 2, "{shown:?}");
    for file in ["report.html", "report.json"] {
        assert_eq!(lines(&ours, &text(file)), shown, "in {file}");
    }
    // Not in the folder of the settings: they stand in the line.
    for line in shown {
        assert!(line.contains(" --rpc-limit 5"), "{line}");
        goes_over_the_limit(&dir, Path::new("/"), &line);
    }
    // A student has the package elsewhere.
    let told = lines("grader", &text("student.txt"));
    assert_eq!(told.len(), 2, "{told:?}");
    assert_eq!(lines("grader", &text("student.html")), told);
    for line in told {
        let line = format!("{line} --toolkit {}", dir.path("toolkit").display());
        goes_over_the_limit(&dir, &dir.path("class/ann lee"), &line);
    }
}

#[test]
#[ignore = "slow"]
fn a_path_of_any_kind_gives_a_line_that_can_be_pasted() {
    let dir = dir_with_toolkit();
    let odd: [&[u8]; 4] =
        [b"it's \"here\" $HOME", b"two\nlines", b"no\xfftext", "\u{202e}".as_bytes()];
    for name in odd {
        let folder: PathBuf = dir.path("").join(OsStr::from_bytes(name)).join("mine");
        fs::create_dir_all(&folder).expect("made");
        write_submission(&folder, "mine", &library("good"));
        let words = "run --suite s --test one --seed 1 --rpc-limit 7 --json report.json -S";
        grader(&dir, words).arg(&folder).assert().code(100);
        let report = read_json(&dir.path("report.json"));
        let line = report["suites"][0]["tests"][0]["failures"][0]["replay"].as_str();
        goes_over_the_limit(&dir, Path::new("/"), line.expect("a line"));
    }
}

#[test]
fn a_line_names_the_settings_that_a_build_needs() {
    let dir = dir_with_toolkit();
    let unsafe_code = "\npub fn f(x: &i32) -> i32 { unsafe { *std::ptr::from_ref(x) } }";
    write_submission(&dir.path("mine"), "mine", &(library("good") + unsafe_code));
    dir.write("grader.toml", "[build]\nallow-unsafe = true\n[limits]\nrpc-limit = 3\n");
    let _ = grader(&dir, "run -S mine --suite s --seed 1 --json report.json").assert().code(100);
    let text = fs::read_to_string(dir.path("report.json")).expect("a report");
    for line in lines(&program().display().to_string(), &text) {
        goes_over_the_limit(&dir, Path::new("/"), &line);
    }
    // Elsewhere it is the folder that says so.
    let line = "grader replay --test s/one --seed 1 --clock sim --rpc-limit 3";
    let said = paste(&dir, &dir.path("mine"), &format!("{line} --toolkit ../toolkit"));
    assert_eq!(said.status.code(), Some(100), "{said:?}");
}
