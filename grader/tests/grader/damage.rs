//! Tests that `grader` repairs a damaged cache, and never blames the damage on a submission.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use crate::machine::built_files;
use crate::toolkit::{dir_with_toolkit, grader, lib_source, toolkit_env, write_submission};
use crate::{TestDir, grader_path, read, read_json};

#[derive(Clone, Copy, Debug)]
enum Damage {
    /// The file keeps its length and its modification time, as after a crash of the disk.
    Zeroed,
    Truncated,
    Removed,
}

impl Damage {
    const ALL: [Self; 3] = [Self::Zeroed, Self::Truncated, Self::Removed];

    fn apply(self, path: &Path) {
        let metadata = path.metadata().expect("a file");
        let open = || File::options().write(true).open(path);
        let result = match self {
            Self::Zeroed => open().and_then(|file| {
                let zeros = vec![0; metadata.len() as usize * 3 / 4];
                file.write_all_at(&zeros, metadata.len() / 8)?;
                file.set_modified(metadata.modified()?)
            }),
            Self::Truncated => open().and_then(|file| file.set_len(metadata.len() / 2)),
            Self::Removed => fs::remove_file(path),
        };
        result.expect("damaged");
    }
}

fn files_named(dir: &TestDir, pattern: &str) -> Vec<PathBuf> {
    built_files(dir, pattern).into_iter().filter(|file| file.is_file()).collect()
}

/// Damages the cached files that match each of `patterns` in each way, and asserts that a correct
/// submission passes afterwards. If `is_edited` is true, the submission must be compiled again.
fn assert_repaired(patterns: &[&str], is_edited: bool) {
    let dir = dir_with_toolkit();
    let mut source = lib_source("good");
    write_submission(&dir.path("mine"), "mine", &source);
    let run = || grader(&dir, "run -S mine --isolation full --json -").output().expect("started");
    assert!(run().status.success());
    for (pattern, damage) in patterns.iter().flat_map(|name| Damage::ALL.map(|kind| (name, kind))) {
        for file in files_named(&dir, pattern) {
            damage.apply(&file);
        }
        if is_edited {
            source.push_str("// edited\n");
            write_submission(&dir.path("mine"), "mine", &source);
        }
        let output = run();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success() && !stderr.contains("error"),
            "{pattern} {damage:?}: {stderr}"
        );
        let report: serde_json::Value = serde_json::from_slice(&output.stdout).expect("one report");
        assert_eq!(report["totals"]["pass"], 2, "{pattern} {damage:?}");
    }
}

#[test]
fn run_rebuilds_a_damaged_program_of_a_submission() {
    assert_repaired(&["submission"], false);
}

#[test]
#[ignore = "slow"]
fn run_repairs_a_damaged_judge_and_damaged_records() {
    assert_repaired(&["judge", ".files", ".*.checksum", "*.json", "features"], false);
}

#[test]
#[ignore = "slow"]
fn run_repairs_damaged_libraries_before_it_blames_a_build() {
    assert_repaired(&["libcontracts-*.rlib", "libcontracts-*.rmeta", "libnode-*.rlib"], true);
}

#[test]
#[ignore = "slow"]
fn failure_of_a_submission_is_still_reported_after_a_repair() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &lib_source("half"));
    let run = || grader(&dir, "run -S mine --isolation full --json report.json").assert().code(100);
    run();
    Damage::Zeroed.apply(&files_named(&dir, "submission")[0]);
    run();
    assert_eq!(read_json(&dir.path("report.json"))["totals"]["pass"], 1);
}

#[test]
#[ignore = "slow"]
fn class_gives_full_points_although_the_cached_programs_are_damaged() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann"), "ann", &lib_source("good"));
    grader(&dir, "class class --out first").assert().success();
    for file in files_named(&dir, "submission") {
        Damage::Zeroed.apply(&file);
    }
    grader(&dir, "class class --out second").assert().success();
    assert!(read(&dir.path("second/summary.csv")).contains("\nann,,graded,4,4,"));
}

#[test]
#[ignore = "slow"]
fn run_passes_if_the_cache_is_removed_between_two_runs() {
    let dir = dir_with_toolkit();
    let started = dir.path("started");
    // The submission shows that its run has started, and then waits for the file to be removed.
    let source = lib_source("good").replace(
        "{\n",
        &format!(
            "{{ let file = std::path::Path::new({started:?});
            if std::env::var_os(\"LAB_HARNESS_RUN\").is_some()
                && std::fs::File::create_new(file.with_extension(\"once\")).is_ok() {{
                std::fs::write(file, \"\").unwrap();
                while file.exists() {{ std::thread::sleep(std::time::Duration::from_millis(5)); }}
            }}"
        ),
    );
    write_submission(&dir.path("mine"), "mine", &source);
    let mut command = dir.process(grader_path());
    command
        .args("run -S mine --isolation full --sandbox off --jobs 1 --json report.json".split(' '));
    command.envs(toolkit_env(&dir)).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("started");
    while !started.exists() {
        assert!(child.try_wait().expect("a status").is_none(), "no run was started");
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    fs::remove_dir_all(dir.path("target/grader"))
        .and_then(|()| fs::remove_file(started))
        .expect("removed");
    let output = child.wait_with_output().expect("ended");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && stderr.contains("is damaged or missing"), "{stderr}");
    assert_eq!(read_json(&dir.path("report.json"))["totals"]["pass"], 2);
}

#[test]
#[ignore = "slow"]
fn run_unpacks_an_archive_again_if_its_cached_copy_is_damaged() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &lib_source("good"));
    let mut tar = std::process::Command::new("tar");
    assert!(
        tar.args(["-cf", "mine.tar", "mine"])
            .current_dir(dir.root())
            .status()
            .expect("tar")
            .success()
    );
    let run = || grader(&dir, "run -S mine.tar").env("XDG_CACHE_HOME", dir.path("target/home"));
    run().assert().success();
    let is_unpacked = |file: &&PathBuf| file.starts_with(dir.path("target/home"));
    for damage in Damage::ALL {
        damage.apply(files_named(&dir, "lib.rs").iter().find(is_unpacked).expect("unpacked"));
        run().assert().success();
    }
}
