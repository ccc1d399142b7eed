//! Tests of `grader new` and `grader link`: the files that they create and the arguments that they
//! reject. Also tests an installed `grader` on a machine without a clone of the toolkit.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use snapbox::cmd::Command;
use snapbox::{IntoData, str};

use crate::{TestDir, grader_path};

/// Returns the sorted paths of all files under `folder`, one per line. Each symlink is shown as
/// `NAME -> the toolkit`, whatever its target is.
fn list_files(folder: &Path) -> String {
    let mut paths = Vec::new();
    let mut pending = vec![folder.to_owned()];
    while let Some(next) = pending.pop() {
        for entry in fs::read_dir(next).expect("a folder") {
            let path = entry.expect("an entry").path();
            let name = path.strip_prefix(folder).expect("inside").display().to_string();
            if path.is_symlink() {
                paths.push(format!("{name} -> the toolkit"));
            } else if path.is_dir() {
                pending.push(path);
            } else {
                paths.push(name);
            }
        }
    }
    paths.sort();
    paths.join("\n") + "\n"
}

fn assert_refused(command: Command, code: i32, expected_stderr: impl IntoData) {
    command.assert().code(code).stdout_eq("").stderr_eq(expected_stderr);
}

#[test]
#[ignore = "slow"]
fn new_command_creates_a_package_for_each_lab() {
    let dir = TestDir::new();
    dir.plain_grader("new raft my-raft").assert().success().stderr_eq("").stdout_eq(str![[r#"
created the package `my-raft`. Read its README.md first.
Then run the tests to see what you still need to implement:

    cd my-raft
    grader run part1

"#]]);
    snapbox::assert_data_eq!(
        list_files(&dir.path("my-raft")),
        str![[r#"
.devcontainer/.gitattributes
.devcontainer/Dockerfile
.devcontainer/devcontainer.json
.devcontainer/install.sh
.devcontainer/toolkit.tar.gz
.devcontainer/written.toml
.gitignore
Cargo.lock
Cargo.toml
README.md
clippy.toml
grader.toml
src/lib.rs
src/raft/election.rs
src/raft/internals.rs
src/raft/mod.rs
src/raft/persist.rs
src/raft/replication.rs
src/raft/server.rs
src/raft/state.rs
src/raft/timing.rs
tests/suites.rs
toolkit -> the toolkit

"#]]
    );
    for lab in ["weather", "bank", "mapreduce", "all"] {
        let words = format!("new {lab} my-{lab} --name other");
        dir.plain_grader(&words).assert().success();
        let package = dir.path(&format!("my-{lab}"));
        let manifest = fs::read_to_string(package.join("Cargo.toml")).expect("a manifest");
        assert!(manifest.contains("name = \"other\""), "{manifest}");
        assert!(package.join("toolkit/engine/contracts/Cargo.toml").is_file());
        assert!(!package.join("toolkit/raft").exists(), "the link leads to the solutions");
    }
    snapbox::assert_data_eq!(
        fs::read_to_string(dir.path("my-all/README.md")).expect("a page"),
        snapbox::Data::read_from(&crate::fixture_path("scaffold-readme.md"), None).raw()
    );
}

/// Adds the environment variables that cargo and rustup need to find their home folders to
/// `command`.
fn with_cargo_env(mut command: Command) -> Command {
    for name in ["HOME", "CARGO_HOME", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN"] {
        if let Some(value) = std::env::var_os(name) {
            command = command.env(name, value);
        }
    }
    command
}

#[test]
fn generated_cargo_lock_omits_unneeded_dependencies() {
    let dir = TestDir::new();
    with_cargo_env(dir.plain_grader("new raft my-raft")).assert().success();
    let lock = fs::read_to_string(dir.path("my-raft/Cargo.lock")).expect("a file");
    assert!(lock.contains("name = \"my-raft\"") && lock.contains("name = \"harness\""));
    assert!(!lock.contains("name = \"minijinja\""), "only the command needs that");
}

#[test]
#[ignore = "slow"]
fn generated_source_files_pass_rustfmt_check() {
    let dir = TestDir::new();
    dir.plain_grader("new all labs --no-dev-container").assert().success();
    // With a short name and one lab, the body of `submission` would fit on one line.
    dir.plain_grader("new bank b --no-dev-container").assert().success();
    let sources = ["labs/src/lib.rs", "labs/tests/suites.rs", "b/src/lib.rs"];
    let rustfmt = std::process::Command::new("rustfmt")
        .args(["--edition", "2024", "--check"])
        .args(sources.map(|file| dir.path(file)))
        .output()
        .expect("rustfmt, which comes with the toolchain");
    assert!(rustfmt.status.success(), "{}", String::from_utf8_lossy(&rustfmt.stdout));
}

#[test]
fn starter_without_a_dev_container_has_a_gitignore_and_gets_the_container_from_setup() {
    let dir = TestDir::new();
    dir.plain_grader("new raft my-raft --language python --no-dev-container").assert().success();
    let files = list_files(&dir.path("my-raft"));
    assert_eq!(files, ".gitignore\nREADME.md\nlab_server.py\nnode.toml\nraft.py\n");
    let readme = fs::read_to_string(dir.path("my-raft/README.md")).expect("a page");
    assert!(!readme.contains("macOS"), "{readme}");

    dir.plain_grader("setup my-raft").assert().success();
    assert!(dir.path("my-raft/.devcontainer/toolkit.tar.gz").is_file());
}

#[test]
fn new_command_accepts_an_existing_empty_folder() {
    let dir = TestDir::new();
    fs::create_dir(dir.path("my-bank")).expect("made");
    dir.plain_grader("new bank .").current_dir(dir.path("my-bank")).assert().success();
    assert!(dir.path("my-bank/src/bank/mod.rs").is_file());
    assert_eq!(crate::files(dir.path("my-bank").as_path()).len(), 9);
}

#[test]
fn new_command_generates_github_gitlab_and_gradescope_files() {
    let dir = TestDir::new();
    dir.plain_grader("new bank my-bank --ci github,gitlab --ci gradescope").assert().success();
    let read = |file: &str| fs::read_to_string(dir.path("my-bank").join(file)).expect("a file");
    assert!(read(".github/workflows/grade.yml").contains("hashFiles('ci/grader.tar.gz', 'ci/"));
    assert!(read(".gitlab-ci.yml").contains("grader run --suite bank --count 20"));
    assert!(dir.path("my-bank/ci/grader.tar.gz").is_file());
    let zip = fs::File::open(dir.path("my-bank/autograder.zip")).expect("a file");
    let mut zip = zip::ZipArchive::new(zip).expect("a zip");
    let files: Vec<_> = (0..zip.len())
        .map(|index| {
            let file = zip.by_index(index).expect("a file");
            (
                file.name().expect("a name").into_owned(),
                file.unix_mode().is_some_and(|mode| mode & 0o111 != 0),
            )
        })
        .collect();
    let expected = [
        ("setup.sh", true),
        ("run_autograder", true),
        ("install.sh", true),
        ("grader.toml", false),
        ("toolkit.tar.gz", false),
    ];
    assert_eq!(files, expected.map(|(name, runs)| (name.to_owned(), runs)));
}

#[test]
fn new_command_rejects_invalid_arguments_without_creating_files() {
    let dir = TestDir::new();
    fs::create_dir(dir.path("full")).expect("made");
    dir.write("full/file", "");
    dir.write("file", "");
    let before = crate::files(&dir.path(""));
    assert_refused(
        dir.plain_grader("new rafd my-raft"),
        2,
        str![[r#"
error: there is no lab `rafd` (did you mean `raft`?). Choose one of these names: raft, kv, weather, bank, mapreduce, all

"#]],
    );
    assert_refused(
        dir.plain_grader("new raft my-raft --ci jenkins"),
        2,
        str![[r#"
error: invalid value `jenkins` for `--ci <SERVICE>`: expected one of github, gitlab, gradescope, classroom50

"#]],
    );
    assert_refused(
        dir.plain_grader("new raft full"),
        2,
        str![[r#"
error: the folder `full` is not empty. Specify a new or empty folder. To add CI files to an existing package, run `grader setup`

"#]],
    );
    assert_refused(
        dir.plain_grader("new raft file"),
        2,
        str![[r#"
error: `file` already exists and is not a folder. Specify a different path for the new folder

"#]],
    );
    assert_refused(
        dir.plain_grader("new raft no/where"),
        2,
        str![[r#"
error: cannot create `no/where`, because its parent folder `no` does not exist. Create the parent folder first

"#]],
    );
    assert_refused(
        dir.plain_grader("new raft 385"),
        2,
        str![[r#"
error: cannot use `385` as a package name: the name must start with a lowercase letter (a to z). Choose a different name with `--name`

"#]],
    );
    assert_refused(
        dir.plain_grader("new raft my-raft --name harness"),
        2,
        str![[r#"
error: cannot use `harness` as a package name: the name is reserved by Rust, cargo or the toolkit

"#]],
    );
    let mut left = crate::files(&dir.path(""));
    left.retain(|file| !before.contains(file));
    assert_eq!(left, [""; 0]);
}

#[test]
fn new_command_fails_when_the_folder_cannot_be_created() {
    // No user can create a folder in `/proc`, not even root.
    assert_refused(
        TestDir::new().plain_grader("new raft /proc/my-raft"),
        110,
        str![[r#"
error: cannot create `/proc/my-raft`: No such file or directory (os error 2) at path "/proc/[..]"

"#]],
    );
}

#[test]
fn link_command_updates_a_pinned_rust_version_only_if_it_is_too_old() {
    let dir = TestDir::new();
    dir.plain_grader("new raft my-raft").assert().success();
    let toolchain =
        |channel: &str| format!("# Ours.\n[toolchain]\nchannel = \"{channel}\" # Pinned.\n");
    let minimum = env!("CARGO_PKG_RUST_VERSION");
    for (before, after) in
        [("1.95.0", minimum), (minimum, minimum), ("1.999.0", "1.999.0"), ("stable", "stable")]
    {
        let file = dir.write("my-raft/rust-toolchain.toml", &toolchain(before));
        let result = dir.plain_grader("link my-raft").assert().success();
        let stdout = String::from_utf8_lossy(&result.get_output().stdout);
        assert_eq!(stdout.contains("updated `rust-toolchain.toml`"), before != after, "{stdout}");
        assert_eq!(crate::read(&file), toolchain(after));
    }
}

#[test]
fn link_command_repairs_a_broken_toolkit_symlink() {
    let dir = TestDir::new();
    dir.plain_grader("new raft my-raft").assert().success();
    let link = dir.path("my-raft/toolkit");
    fs::remove_file(&link).expect("removed");
    std::os::unix::fs::symlink("/nowhere", &link).expect("linked");
    dir.plain_grader("link my-raft").assert().success().stdout_eq(str![[r#"
the package `my-raft` now uses the toolkit in `[..]`

"#]]);
    assert!(link.join("labs/harness/Cargo.toml").is_file());
    assert_eq!(crate::files(&dir.path("my-raft")).len(), 10, "nothing else is left");

    fs::remove_file(&link).expect("removed");
    fs::create_dir(&link).expect("made");
    assert_refused(
        dir.plain_grader("link my-raft"),
        2,
        str![[r#"
error: cannot create the symbolic link to the toolkit, because `[..]/my-raft/toolkit` already exists and is not a link. Move or rename `[..]/my-raft/toolkit`, and run the command again

"#]],
    );
    assert_refused(
        dir.plain_grader("link"),
        2,
        str![[r#"
error: no submission in `[..]`: the file Cargo.toml cannot be read: No such file or directory (os error 2)

"#]],
    );
}

/// Returns a command that runs a copy of `grader` outside the workspace, which simulates an
/// installed `grader`.
fn installed_grader(dir: &TestDir, args: &str) -> Command {
    let binary = dir.path("bin/grader");
    if !binary.exists() {
        fs::create_dir(dir.path("bin")).expect("made");
        // Copy the binary in a subprocess. If this process opened it for writing, a concurrently
        // forked child could inherit the descriptor, and running the binary would fail with "Text
        // file busy".
        let copied = Command::new("cp").arg(grader_path()).arg(&binary).assert();
        copied.success();
    }
    Command::new(binary)
        .current_dir(dir.path(""))
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap_or_default())
        .env("HOME", dir.path("home"))
        .env(testkit::campaign::SEED_VAR, testkit::campaign::seed().to_string())
        .args(args.split_whitespace())
}

/// Returns the folder into which the installed `grader` unpacked its embedded toolkit.
fn unpacked_toolkit(dir: &TestDir) -> PathBuf {
    let data_folder = dir.path("home/.local/share/grader");
    let [version] = crate::files(&data_folder).try_into().expect("one version");
    data_folder.join(version)
}

#[test]
fn installed_grader_unpacks_the_embedded_toolkit() {
    let dir = TestDir::new();
    installed_grader(&dir, "new raft my-raft").assert().success();
    let toolkit = unpacked_toolkit(&dir);
    assert_eq!(fs::read_link(dir.path("my-raft/toolkit")).expect("a link"), toolkit);
    assert!(toolkit.join("labs/harness/src/lib.rs").is_file());
    assert!(toolkit.join("labrpc/README.md").is_file(), "rustdoc includes this file");

    let whole = fs::read(toolkit.join("labs/harness/src/lib.rs")).expect("a file");
    fs::remove_file(toolkit.join("labs/harness/src/lib.rs")).expect("removed");
    installed_grader(&dir, "link my-raft").assert().success();
    assert_eq!(fs::read(toolkit.join("labs/harness/src/lib.rs")).expect("a file"), whole);
}

#[test]
fn installed_grader_says_where_the_documentation_of_raft_is() {
    assert_refused(
        installed_grader(&TestDir::new(), "docs raft"),
        96,
        str![[r#"
error: cannot build the documentation of `raft`, because the toolkit does not contain that crate. Open `api/raft/index.html` in the release archive, or pass a clone of the repository with `--toolkit DIR`

"#]],
    );
}

#[test]
fn installed_grader_reports_a_missing_submission_or_bad_data_folder() {
    let dir = TestDir::new();
    assert_refused(
        installed_grader(&dir, "run"),
        2,
        str![[r#"
error: no submission in `[..]`: the folder contains no `Cargo.toml`, no `node.toml` and no Go files. Change to your submission's folder, or pass that folder with `-S DIR`. To create a new submission, run `grader new raft my-raft`

"#]],
    );
    dir.write("file", "");
    assert_refused(
        installed_grader(&dir, "new raft my-raft").env("XDG_DATA_HOME", dir.path("file")),
        96,
        str![[r#"
error: cannot unpack the toolkit to `[..]/file/grader/toolkit-[..]`: Not a directory (os error 20). Give the current user permission to write to that folder, or set `XDG_DATA_HOME` to another folder

"#]],
    );
    assert!(!dir.path("my-raft").exists());
}

#[test]
fn commands_suggest_grader_class_in_a_folder_of_submissions() {
    let dir = TestDir::new();
    let error_in_class = |words: &str| {
        let command = dir.plain_grader(words).current_dir(dir.path("class"));
        String::from_utf8_lossy(&command.assert().code(2).get_output().stderr).into_owned()
    };
    dir.write("class/dee.zip", "");
    let error = error_in_class("run");
    assert!(error.contains("`-S dee.zip`") && error.contains("`grader class dee.zip`"), "{error}");
    dir.write("class/ann lee/lab/node.toml", "");
    dir.write("class/bob/go.mod", "module lab");
    dir.write("class/bob/raft/raft.go", "package raft");
    dir.write("class/cyd/lab.tar.gz", "");
    dir.write("class/cyd/raft/raft.go", "package raft");
    dir.write("course/go.mod", "module lab");
    dir.write("course/raft/raft_test.go", "package raft\nfunc TestVote(t *testing.T) {}");
    let go_run = "run --tests ../course";
    for words in ["run", go_run, "watch", "explore", "check", "replay --test a/b --seed 1"] {
        let advice = "seems to contain 4 submissions. To grade all of them, run `grader class .`. \
                      To select one of them, pass it with `-S`, as in `-S 'ann lee'`";
        let error = error_in_class(words);
        assert!(error.contains(advice), "{words}: {error}");
    }
}

#[test]
fn run_suggests_a_subfolder_only_if_few_other_folders_exist() {
    let dir = TestDir::new();
    let error = || {
        let command = dir.plain_grader("run").current_dir(dir.path("home"));
        String::from_utf8_lossy(&command.assert().code(2).get_output().stderr).into_owned()
    };
    dir.write("home/my-raft/node.toml", "");
    assert!(error().contains("as in `-S my-raft`"), "{}", error());
    for file in ["Downloads/photos.zip", "Music/a", "Pictures/b", "Videos/c"] {
        dir.write(&format!("home/{file}"), "");
    }
    assert!(error().contains("run `grader new raft my-raft`"), "{}", error());
}

/// A new starter must have no warnings, so that a student notices the first real warning.
#[test]
#[ignore = "slow"]
fn starter_warns_only_when_a_thread_function_is_never_started() {
    let dir = TestDir::new();
    dir.plain_grader("new all labs").assert().success();
    let warnings = || {
        let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("starter-check");
        let cargo = Command::from_std(dir.process(Path::new("cargo")));
        let cargo = with_cargo_env(cargo).env("CARGO_TARGET_DIR", target);
        let check = cargo.current_dir(dir.path("labs")).args(["check", "--quiet"]).assert();
        String::from_utf8_lossy(&check.success().get_output().stderr).into_owned()
    };
    assert_eq!(warnings(), "");
    let server = crate::read(&dir.path("labs/src/raft/server.rs"));
    let server = server.replace("let _to_call = Self::apply_committed;", "");
    dir.write("labs/src/raft/server.rs", &server);
    assert!(warnings().contains("method `apply_committed` is never used"), "{}", warnings());
}

#[test]
fn new_command_creates_the_folder_with_default_permissions() {
    let dir = TestDir::new();
    dir.plain_grader("new bank my-bank").assert().success();
    let mode = |path: &str| dir.path(path).metadata().expect("there").permissions().mode();
    fs::create_dir(dir.path("plain")).expect("made");
    assert_eq!(mode("my-bank"), mode("plain"), "as any new folder");
}

/// Creates a package with all labs, builds it with the real toolkit, and grades it. The suites are
/// compiled into the workspace's target folder, to reuse the output of earlier builds.
#[test]
#[ignore = "slow"]
fn run_reports_every_test_of_a_new_package_as_not_implemented() {
    let dir = TestDir::new();
    dir.plain_grader("new all labs").assert().success();
    let target = grader_path().ancestors().nth(2).expect("target/PROFILE/grader");
    let grader = |words: &str| {
        let command = dir.plain_grader(words).env("CARGO_TARGET_DIR", target);
        with_cargo_env(command).current_dir(dir.path("labs"))
    };
    let suites = "part1,p2unit,part2,part3,part4,4a,4b,raft-plus,weather,bank,mapreduce";
    grader(&format!("run --suite {suites} --json ../report.json")).assert().code(100);
    let report = crate::read_json(&dir.path("report.json"));
    assert_eq!(report["submission"]["name"], "labs");
    let totals = &report["totals"];
    assert_eq!(totals["not_implemented"], totals["tests"], "{totals}");
    assert!(totals["tests"].as_u64() > Some(100), "{totals}");
    let tests = report["suites"].as_array().expect("suites").iter();
    let tests = tests.flat_map(|suite| suite["tests"].as_array().expect("tests"));
    for test in tests {
        let place = test["failures"][0]["location"].as_str().unwrap_or_default();
        assert!(place.starts_with("src/") && place.contains(".rs:"), "{test:#}");
        assert_eq!(test["warnings"], serde_json::json!([]), "{test:#}");
    }
    grader("replay ../report.json --test bank/few").assert().success();
}
