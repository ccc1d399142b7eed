//! Tests of faults of the grading machine, such as low resource limits or a missing compiler.
//! `grader` must explain the fault, and must not blame the submission.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use snapbox::cmd::Command;

use crate::toolkit::{dir_with_toolkit, grader, lib_source, toolkit_env, write_submission};
use crate::{TestDir, grader_path, profile_folder, read, read_json};

/// Runs `command`, asserts that it exits with `code`, and returns its standard error.
fn run_for_stderr(command: Command, code: i32) -> String {
    let result = command.assert().code(code);
    String::from_utf8_lossy(&result.get_output().stderr).into_owned()
}

/// Returns a shell command that first runs `setup`, and then `grader ARGS` with the fake harness.
fn grader_after_setup(dir: &TestDir, setup: &str, args: &str) -> Command {
    Command::from_std(dir.process_with_harness(Path::new("sh")))
        .args(["-c", &format!("{setup} && exec \"$0\" {args}")])
        .arg(grader_path())
}

#[test]
fn grader_reports_an_error_when_a_ulimit_is_too_low() {
    for (limit, expected_error) in [
        ("ulimit -n 20", "20 open files, but grading needs 256. Raise the limit with `ulimit -n`"),
        ("ulimit -v 3000000", "3000000 KiB of memory, but grading needs 8388608"),
        ("ulimit -f 1000", "KiB per file, but grading needs"),
    ] {
        for command in ["run", "replay --test steady/first --seed 1", "list", "class ."] {
            let dir = TestDir::new();
            let stderr = run_for_stderr(grader_after_setup(&dir, limit, command), 97);
            assert!(stderr.starts_with("error: this machine allows each process "), "{stderr}");
            assert!(stderr.contains(expected_error), "{command}: {stderr}");
            assert!(dir.no_run_was_started());
        }
    }
    // `grader` raises a low soft limit itself.
    let dir = TestDir::new();
    let run = grader_after_setup(&dir, "ulimit -S -n 20", "run --suite steady --seed 1");
    run.assert().success();
}

#[test]
fn run_fails_when_the_temporary_folder_does_not_exist() {
    let dir = TestDir::new();
    let gone = dir.path("gone");
    let stderr = run_for_stderr(dir.grader("run").env("TMPDIR", &gone), 97);
    let expected = format!(
        "the folder `{}` for temporary files does not exist. Create the folder",
        gone.display()
    );
    assert!(stderr.contains(&expected), "{stderr}");
    assert!(dir.no_run_was_started());
}

#[test]
fn run_deletes_the_old_results_file_when_a_ulimit_prevents_grading() {
    let dir = TestDir::new();
    dir.write("results.json", "{\"score\": 0}");
    let run = grader_after_setup(&dir, "ulimit -n 20", "run --gradescope results.json --github");
    let done = run.assert().code(97);
    let printed = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(printed.starts_with("::error title=not graded::No test was run: this"), "{printed}");
    assert!(!dir.path("results.json").exists());
}

/// Creates a test folder with a built toolkit, a class of one student, and the submission `mine`.
/// `behaviour` determines the results of the runs of `mine`.
fn dir_with_submissions(behaviour: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &lib_source(behaviour));
    write_submission(&dir.path("class/ann"), "ann", &lib_source("good"));
    grader(&dir, "list --reference").assert().success();
    dir
}

/// Writes `programs`, given as pairs of name and shell script, to the folder `bin`. Returns that
/// folder for use in `PATH`.
fn write_programs(dir: &TestDir, programs: &[(&str, &str)]) -> PathBuf {
    for (name, script) in programs {
        dir.write_program(&format!("bin/{name}"), &format!("#!/bin/sh\n{script}\n"));
    }
    dir.path("bin")
}

/// Returns a shell script that executes the real program `name` with the script's arguments.
///
/// The program's own folder stays in `PATH`. Without rustup, `cargo` finds `rustc` there.
fn forwarding_script(name: &str) -> String {
    let folder = std::env::split_paths(&std::env::var_os("PATH").expect("a path"))
        .find(|folder| folder.join(name).is_file())
        .unwrap_or_else(|| panic!("no {name}"));
    let folder = folder.display();
    format!("PATH='{folder}':/usr/bin:/bin exec '{folder}/{name}' \"$@\"")
}

/// Asserts that neither `grader run` nor `grader class` gives a grade when `PATH` is `path`. The
/// error of `grader run` must contain every string in `expected`.
fn assert_nothing_graded(dir: &TestDir, path: &Path, expected: &[&str]) {
    let grader_with_path = |args: &str| grader(dir, args).env("PATH", path);
    let stderr = run_for_stderr(grader_with_path("run -S mine --gradescope results.json"), 97);
    assert!(expected.iter().all(|text| stderr.contains(text)), "{stderr}");
    assert!(!dir.path("results.json").exists());
    let class = grader_with_path("class class").assert();
    let code = class.get_output().status.code();
    assert!(matches!(code, Some(97 | 124)), "{code:?}");
    let summary = fs::read_to_string(dir.path("class-grades/summary.csv")).unwrap_or_default();
    assert!(!summary.contains("ann"), "{summary}");
}

#[test]
fn missing_or_broken_compiler_gives_an_error_instead_of_a_grade() {
    let dir = dir_with_submissions("good");
    let advice = "Install a stable Rust toolchain from https://rustup.rs";
    let nothing = write_programs(&dir, &[]);
    assert_nothing_graded(&dir, &nothing, &["cannot run rustc: No such file or directory", advice]);
    let nonsense = write_programs(&dir, &[("rustc", "echo nonsense")]);
    assert_nothing_graded(
        &dir,
        &nonsense,
        &[
            "cannot run rustc: `rustc --print sysroot` printed `nonsense`, which is not the folder \
             of a Rust toolchain",
            advice,
        ],
    );
    let broken = write_programs(&dir, &[("rustc", "echo no such thing >&2; exit 1")]);
    let why = "cannot run rustc: `rustc --print sysroot` failed (exit status: 1): no such thing";
    assert_nothing_graded(&dir, &broken, &[why, advice]);
    let only_rustc = write_programs(&dir, &[("rustc", &forwarding_script("rustc"))]);
    assert_nothing_graded(&dir, &only_rustc, &["cannot run cargo: No such file", advice]);
}

#[test]
fn outdated_rust_gives_an_error_instead_of_a_grade() {
    let dir = dir_with_submissions("good");
    let sysroot = dir.path("old-rust");
    dir.write_program("old-rust/bin/rustc", "#!/bin/sh\necho 'rustc 1.95.0 (59807616e)'\n");
    let rustc = format!("echo {}", crate::shell_word(&sysroot));
    let programs = write_programs(&dir, &[("rustc", &rustc), ("cargo", "exit 101")]);
    assert_nothing_graded(&dir, &programs, &["but found Rust 1.95.0. Run `rustup update`"]);
}

#[test]
#[ignore = "slow"]
fn missing_or_broken_linker_gives_an_error_instead_of_a_grade() {
    let dir = dir_with_submissions("good");
    let (rustc, cargo) = (forwarding_script("rustc"), forwarding_script("cargo"));
    let advice = "Linking needs a C compiler in PATH";
    let without = write_programs(&dir, &[("rustc", &rustc), ("cargo", &cargo)]);
    assert_nothing_graded(&dir, &without, &["linker `cc` not found", advice]);
    let broken = write_programs(&dir, &[("cc", "echo no memory for you >&2; exit 1")]);
    assert_nothing_graded(
        &dir,
        &broken,
        &["cannot build the grader's own sample submission on this machine", advice],
    );
}

#[test]
fn toolchain_path_is_cached_until_rustup_settings_change() {
    let dir = dir_with_submissions("good");
    let output = Command::new("rustc").args(["--print", "sysroot"]).output().expect("rustc");
    let tools = Path::new(str::from_utf8(&output.stdout).expect("a text").trim()).join("bin");
    let script = r#"[ "$*" != '--print sysroot' ] || echo >>"$RUSTUP_HOME/calls"
        exec "$TOOLS/rustc" "$@""#;
    let bin = write_programs(&dir, &[("rustup", script)]);
    fs::hard_link(bin.join("rustup"), bin.join("rustc")).expect("a link");
    let path = std::env::var("PATH").expect("a path");
    let path = format!("{}:{}:{path}", bin.display(), tools.display());
    let total_calls = || {
        let list = grader(&dir, "list --reference").env("PATH", &path).env("TOOLS", &tools);
        list.env("RUSTUP_HOME", dir.path("rustup")).assert().success();
        read(&dir.path("rustup/calls")).len()
    };
    dir.write("rustup/settings.toml", "");
    assert_eq!([total_calls(), total_calls()], [1, 1]);
    dir.write("rustup/settings.toml", "default_toolchain = 'beta'");
    assert_eq!(total_calls(), 2);
}

/// Returns the content of the class's `summary.csv`.
fn read_summary(dir: &TestDir) -> String {
    read(&dir.path("class-grades/summary.csv"))
}

#[test]
#[ignore = "slow"]
fn grading_works_with_a_custom_cargo_build_folder() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann"), "ann", &lib_source("good"));
    grader(&dir, "run --reference")
        .env("CARGO_BUILD_BUILD_DIR", dir.path("spread"))
        .assert()
        .success();
    assert!(dir.path("spread").join(profile_folder()).join("build").is_dir());

    fs::create_dir(dir.path(".cargo")).expect("a folder");
    dir.write(".cargo/config.toml", "[build]\nbuild-dir = 'apart'\n");
    grader(&dir, "class class").assert().success();
    assert!(dir.path("apart").join(profile_folder()).is_dir());
    assert!(read_summary(&dir).contains("\nann,,graded,4,4,"), "{}", read_summary(&dir));
}

/// Returns the files below the test's target folder whose names match the shell pattern `name`.
pub(crate) fn built_files(dir: &TestDir, name: &str) -> Vec<PathBuf> {
    let output = Command::new("find").arg(dir.path("target")).args(["-name", name]).output();
    let files = String::from_utf8(output.expect("find").stdout).expect("a text");
    assert!(!files.is_empty(), "no file matches {name}");
    files.lines().map(PathBuf::from).collect()
}

#[test]
#[ignore = "slow"]
fn submission_builds_when_cargo_omits_metadata_from_rlib_files() {
    let dir = dir_with_toolkit();
    fs::remove_dir_all(dir.path("target")).expect("removed");
    write_submission(&dir.path("mine"), "mine", &lib_source("good"));
    grader(&dir, "run -S mine")
        .env("RUSTC_BOOTSTRAP", "1")
        .env("CARGO_UNSTABLE_EMBED_METADATA", "false")
        .assert()
        .success();
    let file = &built_files(&dir, "libcontracts-*.rlib")[0];
    let [library, metadata] =
        ["rlib", "rmeta"].map(|kind| fs::read(file.with_extension(kind)).expect("a file"));
    assert!(!library.windows(metadata.len()).any(|part| part == metadata));
}

#[test]
fn unreadable_toolkit_library_is_not_blamed_on_the_submission() {
    let dir = dir_with_submissions("good");
    for file in built_files(&dir, "libcontracts-*") {
        // Keep the modification time, so that cargo does not build the library again.
        let time = file.metadata().and_then(|metadata| metadata.modified()).expect("a time");
        fs::write(&file, "a future format").expect("written");
        fs::File::open(&file).and_then(|file| file.set_modified(time)).expect("set");
    }
    // Without its checksum, the library counts as cargo's output instead of as damage.
    for file in built_files(&dir, ".libcontracts-*") {
        fs::remove_file(file).expect("removed");
    }
    let stderr = run_for_stderr(grader(&dir, "run -S mine"), 97);
    assert!(stderr.contains("If your Rust is newer than `grader`, update `grader`"), "{stderr}");
    assert!(!stderr.contains("the package `mine`"), "{stderr}");
}

#[test]
#[ignore = "slow"]
fn grader_checks_the_toolchain_before_giving_0_points_for_a_build_error() {
    let dir = dir_with_submissions("good");
    write_submission(&dir.path("class/bob"), "bob", "fn wrong(");
    let (calls, broken) = (dir.path("calls"), dir.path("broken"));
    let (calls_text, broken_text) = (crate::shell_word(&calls), crate::shell_word(&broken));
    let cc = format!(
        "echo >> {calls_text}; test ! -e {broken_text} || exit 1; {}",
        forwarding_script("cc")
    );
    let bin = write_programs(&dir, &[("cc", &cc)]);
    let path = format!("{}:{}", bin.display(), std::env::var("PATH").expect("a path"));
    let with = |words: &str| grader(&dir, words).env("PATH", &path).env("GRADER_SANDBOX", "off");
    with("class class --no-run").assert().success();

    // The linker runs only once, for the submission that builds. A compiler error in an ungraded
    // run does not trigger a trial build, which would test the machine with known-good code.
    dir.write("calls", "");
    with("class class --only ann").assert().success();
    with("run -S class/bob").assert().code(101);
    assert_eq!(read(&calls).lines().count(), 1);

    dir.write("broken", "");
    let fault = "even a known-good Rust submission fails on this machine";
    for words in ["--gradescope results.json", "--shard 1/2 --seed 1"] {
        let run = run_for_stderr(with(&format!("run -S class/bob {words}")), 97);
        assert!(run.contains(fault), "{run}");
    }
    assert!(!dir.path("results.json").exists());
    let class = run_for_stderr(with("class class"), 124);
    assert!(class.contains(fault) && !read_summary(&dir).contains("bob"), "{class}");
    let doctor = with("doctor").env("GRADER_GO", "none").env("PATH", rust_only_path(&dir));
    let doctor =
        String::from_utf8_lossy(&doctor.assert().code(97).get_output().stdout).into_owned();
    assert!(doctor.contains(&format!("missing  rust      {fault}")), "{doctor}");
    assert!(doctor.contains("lacking  python    even a known-good python server"), "{doctor}");

    fs::remove_file(broken).expect("removed");
    with("class class").assert().success();
    assert!(read_summary(&dir).contains("\nbob,,does not build,0,"), "{}", read_summary(&dir));
}

/// Returns a folder for `PATH` that contains `rustc` and `cargo`, but no tools for other languages.
fn rust_only_path(dir: &TestDir) -> PathBuf {
    write_programs(
        dir,
        &[("rustc", &forwarding_script("rustc")), ("cargo", &forwarding_script("cargo"))],
    )
}

#[test]
fn missing_interpreter_gives_an_error_instead_of_a_grade() {
    let dir = dir_with_submissions("good");
    let cases = [
        ("go", "build = 'go build -o raft .'\ncommand = './raft'", "add `go` to PATH"),
        ("python", "command = 'python3 raft.py'", "add `python3` to PATH"),
        ("java", "build = 'javac Raft.java'\ncommand = 'java Raft'", "`java` and `javac` to PATH"),
        ("ruby", "command = 'ruby raft.rb'", "Install `ruby`"),
        ("script", "build = '/bin/sh -c g++'\ncommand = './raft'", "Install `g++`"),
    ];
    for (name, manifest, _) in cases {
        fs::create_dir_all(dir.path("class").join(name)).expect("a folder");
        dir.write(&format!("class/{name}/node.toml"), manifest);
    }
    fs::remove_dir_all(dir.path("class/ann")).expect("removed");
    grader(&dir, "class class --no-run").assert().success();
    let path = rust_only_path(&dir);
    let with = |words: &str| grader(&dir, words).env("PATH", &path);
    let class = run_for_stderr(with("class class"), 124);
    for (name, _, advice) in cases {
        let start = format!("submission `{name}` was not graded: even a known-good ");
        let is_told = |line: &str| line.contains(&start) && line.contains(advice);
        assert!(class.lines().any(is_told), "{name}: {class}");
    }
    assert_eq!(read_summary(&dir).lines().count(), 1, "{}", read_summary(&dir));
    for words in ["-S class/go", "--node python3"] {
        let run = run_for_stderr(with(&format!("run {words} --gradescope results.json")), 97);
        assert!(run.contains("to PATH") && !dir.path("results.json").exists(), "{run}");
    }
}

/// Rewrites the journal as an earlier version of `grader` would have written it. Each submission in
/// `ids` gets the status `does-not-build` and 0 points.
fn write_legacy_zeros(dir: &TestDir, ids: &[&str]) {
    let file = dir.path("class-grades/journal.jsonl");
    let rewrite_line = |line: &str| {
        let mut entry: serde_json::Value = serde_json::from_str(line).expect("JSON");
        entry.as_object_mut().expect("an object").remove("is_verified");
        if ids.iter().any(|id| entry["row"]["id"] == *id) {
            entry["counts"] = serde_json::json!([]);
            entry["row"]["status"] = "does-not-build".into();
            entry["row"]["runs"] = 0.into();
            entry["row"]["score"]["points"] = 0.into();
        }
        entry.to_string() + "\n"
    };
    fs::write(&file, read(&file).lines().map(rewrite_line).collect::<String>()).expect("written");
}

#[test]
#[ignore = "slow"]
fn class_grading_rechecks_zero_scores_from_an_older_grader_version() {
    let dir = dir_with_submissions("good");
    write_submission(&dir.path("class/bob"), "bob", "fn wrong(");
    write_submission(&dir.path("class/cy"), "ann", &lib_source("good"));
    grader(&dir, "class class").assert().success();
    let has_right_rows = || {
        let rows = ["\nann,,graded,4,", "\nbob,,does not build,0,", "\ncy,,graded,4,"];
        assert!(rows.iter().all(|row| read_summary(&dir).contains(row)), "{}", read_summary(&dir));
    };

    write_legacy_zeros(&dir, &["ann", "bob"]);
    let done = grader(&dir, "class class").assert().success();
    let warned = String::from_utf8_lossy(&done.get_output().stderr);
    assert!(warned.contains("discarded 1 grade of 0 points from an earlier version"), "{warned}");
    assert!(done.get_output().stdout.starts_with(b"the class has 3 submissions, 2 already graded"));
    has_right_rows();

    // If the journal contains only unverified zeros, grading starts from scratch, so a different
    // `--count` is accepted.
    write_legacy_zeros(&dir, &["ann", "bob", "cy"]);
    grader(&dir, "class class --count 2").assert().success();
    has_right_rows();
}

#[test]
#[ignore = "slow"]
fn session_time_limit_excludes_the_toolkit_build_time() {
    let dir = dir_with_submissions("good");
    grader(&dir, "list -S mine").assert().success();
    let slow = dir.write_program(
        "slow-cargo",
        &format!("#!/bin/sh\nsleep 15; {}\n", forwarding_script("cargo")),
    );
    grader(&dir, "run -S mine --session-time 15s").env("CARGO", slow).assert().success();
}

#[test]
fn class_grading_works_with_a_strict_umask() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann"), "ann", &lib_source("good"));
    let mut shell = dir.process(Path::new("sh"));
    shell
        .args(["-c", "umask 077 && exec \"$0\" class class"])
        .arg(grader_path())
        .envs(toolkit_env(&dir));
    Command::from_std(shell).assert().success();
    assert!(read_summary(&dir).contains("\nann,,graded,4,4,"), "{}", read_summary(&dir));
    let grades = dir.path("class-grades").metadata().expect("a folder");
    assert_eq!(grades.permissions().mode() & 0o777, 0o700);
}

#[test]
fn submission_builds_with_a_linker_wrapper_in_a_nonstandard_folder() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &lib_source("good"));
    let wrapper = "exec /usr/bin/cc \"$@\"";
    let path = write_programs(&dir, &[("cc", wrapper)]);
    let path = format!("{}:{}", path.display(), std::env::var("PATH").expect("a path"));
    grader(&dir, "run -S mine").env("PATH", path).assert().success();
}

#[test]
fn compile_error_that_imitates_a_system_error_still_gets_0_points() {
    let dir = dir_with_toolkit();
    let words = "linker `cc` not found: No space left on device, Too many open files";
    let lib = format!("compile_error!(\"{words}\");\n{}", lib_source("good"));
    write_submission(&dir.path("mine"), "mine", &lib);
    let stderr = run_for_stderr(grader(&dir, "run -S mine --gradescope results.json"), 101);
    assert!(stderr.contains("does not build: linker `cc` not found"), "{stderr}");
    assert_eq!(read_json(&dir.path("results.json"))["score"], 0.0);
}

#[test]
#[ignore = "slow"]
fn internal_grader_error_prevents_an_automatic_grade() {
    let dir = dir_with_submissions("internal");
    write_submission(&dir.path("class/bob"), "bob", &lib_source("internal"));
    dir.write("results.json", "{\"score\": 0}");
    let run = grader(&dir, "run -S mine --gradescope results.json --json report.json");
    let run = run_for_stderr(run, 122);
    assert!(run.contains("not graded: the grader had an internal error in 1 test"), "{run}");
    assert!(!dir.path("results.json").exists() && dir.path("report.json").exists());

    let class = run_for_stderr(grader(&dir, "class class"), 124);
    assert!(class.contains("bob: 3 of 4 points, under review"), "{class}");
    let summary = || fs::read_to_string(dir.path("class-grades/summary.csv")).expect("a summary");
    assert!(summary().contains("\nbob,,review,3,4,"), "{}", summary());
    // The internal error may be temporary, so `grader` runs the submission again until its score is
    // accepted.
    assert!(
        run_for_stderr(grader(&dir, "class class"), 124)
            .contains("bob: 3 of 4 points, under review")
    );
    run_for_stderr(grader(&dir, "class class --answer all=accept"), 0);
    assert!(summary().contains("\nbob,,graded,3,4,"), "{}", summary());
}

#[test]
#[ignore = "slow"]
fn autograder_writes_no_result_when_the_compiler_is_broken() {
    let dir = dir_with_submissions("good");
    let bin = write_programs(&dir, &[("rustc", "echo nonsense")]);
    crate::gradescope::install_autograder(&dir, grader_path());
    let root = dir.path("autograder");
    fs::rename(dir.path("mine"), root.join("submission")).expect("moved");
    let path = format!("{}:/usr/bin:/bin", bin.display());
    let ended = std::process::Command::new("bash")
        .arg(root.join("source/run_autograder"))
        .env("AUTOGRADER_ROOT", &root)
        .envs(toolkit_env(&dir))
        .env("PATH", path)
        .output()
        .expect("a shell");
    assert_eq!(ended.status.code(), Some(97), "{ended:?}");
    assert!(!root.join("results/results.json").exists());
}

#[test]
fn doctor_explains_how_to_install_missing_tools() {
    let dir = TestDir::new();
    let done = grader_after_setup(&dir, "PATH=/nowhere", "doctor").assert().code(97);
    let stdout = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    let line = |keyword: &str| stdout.lines().find(|line| line.contains(keyword)).expect("a line");
    assert!(line(" compiler ").starts_with("missing"), "{stdout}");
    assert!(line(" compiler ").contains("https://rustup.rs"), "{stdout}");
    assert!(line(" linker ").contains("apt-get install gcc"), "{stdout}");
    assert!(line(" machine ").starts_with("ok"), "{stdout}");
}

#[test]
#[ignore = "slow"]
fn class_needs_an_explicit_sandbox_mode_if_files_are_not_protected() {
    let dir = dir_with_submissions("good");
    crate::gradescope::hide_landlock();
    let stderr = run_for_stderr(grader(&dir, "class class"), 123);
    assert!(stderr.contains("files: ") && stderr.contains("pass `--sandbox auto`"), "{stderr}");
    assert!(!dir.path("class-grades/summary.csv").exists());
    grader(&dir, "class class --no-run").assert().success();
    grader(&dir, "run -S mine").assert().success();
    grader(&dir, "class class --sandbox auto").assert().success();
    assert!(read_summary(&dir).contains("\nann,,graded,4,4,"), "{}", read_summary(&dir));
}
