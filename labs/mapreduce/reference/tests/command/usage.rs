//! Tests the error handling of the `mapreduce` command. Each error must print a one-line message
//! that identifies the cause, exit with the documented code, and leave no files behind.

use std::fs;

use snapbox::cmd::Command;
use snapbox::str;

use crate::{TestDir, distinct_words};

#[test]
fn subcommands_print_the_expected_help_text() {
    let dir = TestDir::new();
    for command in ["run", "sequential", "coordinator", "worker"] {
        let page = format!("{}/tests/fixtures/help-{command}.txt", env!("CARGO_MANIFEST_DIR"));
        let page = snapbox::Data::read_from(page.as_ref(), None);
        dir.mapreduce(command).arg("--help").assert().success().stdout_eq(page.raw());
    }
}

fn assert_fails(command: Command, code: i32, expected_stderr: impl snapbox::IntoData) {
    command.assert().code(code).stdout_eq("").stderr_eq(expected_stderr);
}

#[test]
fn run_command_rejects_invalid_option_values() {
    let dir = TestDir::new();
    dir.write("one.txt", "a");
    for (words, expected_stderr) in [
        ("--app wcx one.txt", "error: invalid value 'wcx' for '--app <APP>'\n"),
        (
            "--app wc --workers 0 one.txt",
            "error: invalid value '0' for '--workers <N>': 0 is not in 1..=1000\n",
        ),
        (
            "--app wc --reduces 0 one.txt",
            "error: invalid value '0' for '--reduces <N>': 0 is not in 1..=10000\n",
        ),
        (
            "--app wc --memory lots one.txt",
            "error: invalid value 'lots' for '--memory <SIZE>': expected a size such as 64MiB or \
             2GB\n",
        ),
        (
            "--app wc --memory 10KiB one.txt",
            "error: invalid value '10KiB' for '--memory <SIZE>': the memory size must be at least \
             1MiB\n",
        ),
        (
            "--app wc --reissue-after soon one.txt",
            "error: invalid value 'soon' for '--reissue-after <TIME>': expected a duration greater \
             than 0, such as 10s or 500ms\n",
        ),
    ] {
        assert_fails(dir.mapreduce(&format!("run --output out {words}")), 2, expected_stderr);
    }
    assert_eq!(dir.job_files(), [""; 0]);
}

#[test]
fn run_command_requires_at_least_one_input_file() {
    let dir = TestDir::new();
    let expected_stderr = str![[r#"
error: the following required arguments were not provided:
  <FILE>...

Usage: mapreduce run --app <APP> <FILE>...

For more information, try '--help'.

"#]];
    assert_fails(dir.mapreduce("run --app wc"), 2, expected_stderr);
}

#[test]
fn job_reports_an_error_for_an_unreadable_input_file() {
    let dir = TestDir::new();
    dir.write("one.txt", "a");
    dir.write("bad.txt", b"good \xc3\x28 bad");
    for command in ["run", "sequential"] {
        for (files, expected_stderr) in [
            (
                "one.txt nowhere.txt",
                "error: cannot read the input file `nowhere.txt`: No such file or directory (os \
                 error 2)\n",
            ),
            ("one.txt out", "error: the input `out` is a folder, not a file\n"),
            ("/dev/null", "error: the input `/dev/null` is not a regular file\n"),
            (
                "one.txt bad.txt",
                "error: the input file `bad.txt` is not valid UTF-8. The first invalid byte is at \
                 offset 5 (counted from 0)\n",
            ),
        ] {
            assert_fails(
                dir.mapreduce(&format!("{command} --app wc --output out {files}")),
                1,
                expected_stderr,
            );
            assert_eq!(dir.job_files(), [""; 0], "{command} {files}");
        }
    }
}

#[test]
fn credit_job_reports_an_error_for_an_invalid_csv_row() {
    let dir = TestDir::new();
    dir.write("bad.csv", "User ID,Agency,Year,Credit Score\n\n1,Equifax,2023,high\n");
    for command in ["run", "sequential"] {
        let expected_stderr = str![[r#"
error: `bad.csv`, line 3: the field `Credit Score` must be an integer, but its value is `high`

"#]];
        assert_fails(
            dir.mapreduce(&format!("{command} --app credit --output out bad.csv")),
            1,
            expected_stderr,
        );
        assert_eq!(dir.job_files(), [""; 0]);
    }
}

#[test]
fn job_rejects_an_output_path_that_is_not_an_existing_folder() {
    let dir = TestDir::new();
    dir.write("one.txt", "a");
    for command in ["run", "sequential"] {
        for (folder, expected_stderr) in [
            (
                "nowhere",
                "error: cannot open the folder `nowhere`: No such file or directory (os error 2)\n",
            ),
            ("one.txt", "error: cannot open the folder `one.txt`: Not a directory (os error 20)\n"),
        ] {
            let words = format!("{command} --app wc --output {folder} one.txt");
            assert_fails(dir.mapreduce(&words), 1, expected_stderr);
        }
    }
}

/// Simulates a full disk by limiting the file size to a few kilobytes.
#[test]
fn job_reports_a_write_error_when_the_disk_is_full() {
    let dir = TestDir::new();
    dir.write("one.txt", &distinct_words(0..20_000));
    for command in ["run --workers 2", "sequential"] {
        let script = format!(
            "trap '' XFSZ; ulimit -f 8; exec '{}' {command} --app wc --output out one.txt",
            crate::program_path().display()
        );
        let shell = Command::new("sh").current_dir(dir.path("")).args(["-c", &script]);
        assert_fails(
            shell,
            1,
            str![[r#"
error: cannot write `[..]out/[..]`: File too large (os error 27)

"#]],
        );
        assert_eq!(dir.job_files(), [""; 0], "{command}");
    }
}

/// Checks the error when only the final output file cannot be written, because a folder has the
/// same name.
#[test]
fn job_fails_if_a_folder_has_the_name_of_the_output_file() {
    let dir = TestDir::new();
    dir.write("one.txt", "a");
    fs::create_dir(dir.path("out/mr-out-0")).expect("made");
    dir.write("out/mr-out-0/mine.txt", "x");
    for command in ["run --reduces 1", "sequential"] {
        let words = format!("{command} --app wc --output out one.txt");
        let expected_stderr = "error: cannot write `out/mr-out-0`: Is a directory (os error 21)\n";
        assert_fails(dir.mapreduce(&words), 1, expected_stderr);
        assert_eq!(dir.job_files(), ["mr-out-0"]);
        assert!(dir.path("out/mr-out-0/mine.txt").exists());
    }
}

#[test]
fn job_refuses_to_overwrite_an_input_file() {
    let dir = TestDir::new();
    dir.write("out/mr-out-0", "a");
    for command in ["run", "sequential"] {
        let words = format!("{command} --app wc --output out out/mr-out-0");
        assert_fails(
            dir.mapreduce(&words),
            1,
            str![[r#"
error: the input file `out/mr-out-0` would be deleted, because it is in the output folder and its path looks like a file of an earlier job. Choose a different output folder

"#]],
        );
        assert_eq!(dir.output_lines(), ["a"]);
    }
}

#[test]
fn worker_reports_an_error_if_no_coordinator_is_listening() {
    let dir = TestDir::new();
    let expected_stderr = str![[r#"
error: no coordinator is listening on the socket `out/mr.sock`. Start `mapreduce coordinator` first, or pass the coordinator's socket with `--socket`

"#]];
    assert_fails(dir.mapreduce("worker --app wc --output out"), 1, expected_stderr);
}
