//! Tests of how `grader` builds a submission's package into a runnable program. They use a toolkit
//! that is small enough to build in a test.

use std::fs;

use needs::needs;
use snapbox::cmd::Command;
use snapbox::data::Inline;
use snapbox::str;

use crate::machine::built_files;
use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};
use crate::{TestDir, incremental};

/// Creates a test folder with a toolkit and a submission called `mine`, whose `lib.rs` contains
/// `lib`.
fn dir_with_submission(lib: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", lib);
    dir
}

const MINIMAL_LIB: &str =
    "pub fn submission() -> contracts::Submission { contracts::Submission(\"my own\") }";

#[test]
#[ignore = "slow"]
fn submission_is_selected_by_flag_settings_or_current_folder() {
    let dir = dir_with_submission(MINIMAL_LIB);
    let submission = |command: Command| {
        let done = command.assert().success();
        let listed: serde_json::Value =
            serde_json::from_slice(&done.get_output().stdout).expect("JSON");
        listed["submission"].as_str().expect("a name").to_owned()
    };
    assert_eq!(submission(grader(&dir, "list --json -S mine")), "my own");
    assert_eq!(submission(grader(&dir, "list --json -S mine/Cargo.toml")), "my own");
    assert_eq!(submission(grader(&dir, "list --json --reference")), "model");
    let root = dir.path("toolkit");
    assert_eq!(submission(grader(&dir, "list --json").current_dir(&root)), "model");
    dir.write("grader.toml", "submission = 'mine'");
    assert_eq!(submission(grader(&dir, "list --json")), "my own");
    assert_eq!(submission(grader(&dir, "list --json --reference")), "model");
    // The build did not write any file into the submission's folder.
    assert_eq!(crate::files(&dir.path("mine")).len(), 2);
    // The submission and the reference were each built once, and no temporary build files remain.
    let mut programs = crate::files(&dir.path("target/grader/programs"));
    programs.sort();
    let names: Vec<_> = programs.iter().filter_map(|name| Some(name.rsplit_once('-')?.0)).collect();
    assert_eq!(names, ["mine", "mine-library", "reference"], "{programs:?}");
    assert_eq!(submission(grader(&dir, "list --json").current_dir(dir.path("mine"))), "my own");
    assert_eq!(crate::files(&dir.path("mine")).len(), 2);
}

/// Container images install the toolchain in a folder that every user can read. In contrast, root's
/// personal toolchain is inside a folder that other users cannot enter.
#[test]
#[ignore = "slow"]
fn submission_builds_with_a_toolchain_readable_by_all_users() {
    let dir = incremental::dir_with_name_module();
    // The toolchain is large, so hard-link its files if possible and copy them otherwise.
    let script = "all=$(rustc --print sysroot) && mkdir rust && \
                  { cp -Rl $all/bin $all/lib rust || cp -R $all/bin $all/lib rust; }";
    let mut shell = std::process::Command::new("sh");
    let copied = shell.args(["-c", script]).current_dir(dir.path("")).status();
    assert!(copied.expect("a shell").success());
    let path = format!("{}:/usr/bin:/bin", dir.path("rust/bin").display());
    grader(&dir, "list -S mine").env("PATH", &path).assert().success();
    // Each compiler invocation may run under a different user ID, but must still reuse the
    // incremental cache.
    for name in ["\"one\"", "\"two\""] {
        incremental::set_name_body(&dir, name);
        incremental::grader_in_submission(&dir, "list").env("PATH", &path).assert().success();
    }
    assert!(incremental::has_reused_objects(&dir));
}

#[test]
fn run_rejects_a_folder_without_a_submission() {
    let dir = dir_with_submission(MINIMAL_LIB);
    let refused = |folder: &str, expected_stderr: Inline| {
        fs::create_dir_all(dir.path(folder)).expect("a folder");
        grader(&dir, "run")
            .current_dir(dir.path(folder))
            .assert()
            .code(2)
            .stderr_eq(expected_stderr);
    };
    refused(
        "empty",
        str![[r#"
error: no submission in `[..]/empty`: the folder contains no `Cargo.toml`, no `node.toml` and no Go files. Change to your submission's folder, or pass that folder with `-S DIR`. To create a new submission, run `grader new raft my-raft`

"#]],
    );
    refused(
        "toolkit/extra",
        str![[r#"
error: the package `extra` in `[..]/toolkit/extra` is not a submission, because it does not depend on the crate `contracts`. A submission is a library that depends on `contracts` and exports `pub fn submission() -> contracts::Submission`

"#]],
    );
    let both = grader(&dir, "run --reference -S mine").assert().code(2);
    both.stderr_eq(str![[r#"
error: --submission and --reference cannot be used together, because both select the code to test. Remove one of the two options

"#]]);
    let elsewhere = grader(&dir, "list --json -S mine").env("GRADER_HARNESS", "nowhere");
    elsewhere.assert().success();
}

#[test]
fn submission_is_rebuilt_after_a_source_change() {
    let dir = dir_with_submission(MINIMAL_LIB);
    let programs = || {
        grader(&dir, "list -S mine").assert().success();
        crate::files(&dir.path("target/grader/programs"))
    };
    let first = programs();
    assert_eq!(programs(), first);
    fs::write(dir.path("mine/src/lib.rs"), format!("{MINIMAL_LIB} // changed")).expect("written");
    assert_ne!(programs(), first);
}

#[test]
#[ignore = "slow"]
fn concurrent_graders_build_a_submission_only_once() {
    let dir = dir_with_submission(MINIMAL_LIB);
    let builders = std::thread::scope(|scope| {
        let list = || grader(&dir, "list -S mine").assert().success().get_output().stderr.clone();
        let threads = [(); 3].map(|()| scope.spawn(list));
        let outputs = threads.map(|thread| thread.join().expect("no panic"));
        let has_built = |stderr: &&Vec<u8>| {
            String::from_utf8_lossy(stderr).lines().any(|line| line == "building `mine` …")
        };
        outputs.iter().filter(has_built).count()
    });
    // One grader compiles the library. The same grader or another one links the program.
    assert!((1..=2).contains(&builders), "{builders}");
}

/// Test cases for finding locks in compiled code. Each case has the source code and the expected
/// finding, or `None` if no lock should be reported.
const LOCK_CASES: &[(&str, Option<&str>)] = &[
    (
        "pub fn weather() -> usize {
            let held = std::io::stderr().lock();
            std::mem::size_of_val(&held)
        }",
        Some("src/lib.rs:3: a lock on a standard stream of `std::io`"),
    ),
    ("pub fn weather() { eprintln!(\"27 °C\"); }", None),
    (
        "macro_rules! of { ($a:ident $b:ident) => { use std::$a::$b as Cell; } }
        of!(sync Mutex);
        static CELL: Cell<usize> = Cell::new(7);
        pub fn weather() -> usize { CELL.lock().map_or(0, |cell| *cell) }",
        Some("src/lib.rs:5: std::sync::Mutex"),
    ),
    (
        "macro_rules! of { ($a:ident $b:ident) => { use std::$a::$b as Cell; } }
        of!(sync RwLock);
        static CELL: Cell<usize> = Cell::new(7);
        trait Holds: Sync { fn held(&self) -> usize; }
        impl Holds for Cell<usize> {
            fn held(&self) -> usize { self.read().map_or(0, |cell| *cell) }
        }
        pub fn weather() -> usize { std::hint::black_box::<&dyn Holds>(&CELL).held() }",
        Some("src/lib.rs:7: std::sync::RwLock"),
    ),
    (
        "macro_rules! of { ($a:ident $b:ident) => { use std::$a::$b as Cell; } }
        of!(sync Mutex);
        static CELL: Cell<usize> = Cell::new(7);
        pub fn weather() -> bool { Some(&CELL).map(Cell::lock).is_some() }",
        Some("src/lib.rs:5: std::sync::Mutex"),
    ),
    (
        "use std::sync::atomic::{AtomicBool, Ordering::AcqRel};
        static IS_TAKEN: AtomicBool = AtomicBool::new(false);
        pub fn weather() {
            while IS_TAKEN.swap(true, AcqRel) {
                std::thread::yield_now();
            }
        }",
        Some("src/lib.rs:5: a call to `swap` on an atomic variable"),
    ),
    (
        "use std::sync::atomic::{AtomicBool, Ordering::AcqRel, Ordering::Acquire};
        static IS_TAKEN: AtomicBool = AtomicBool::new(false);
        pub fn weather() {
            let take = |is_taken: bool| (!is_taken).then_some(true);
            while IS_TAKEN.fetch_update(AcqRel, Acquire, take).is_err() {}
        }",
        Some("src/lib.rs:6: a call to `fetch_update` on an atomic variable"),
    ),
    (
        "use std::sync::atomic::{AtomicBool, Ordering::AcqRel, Ordering::Acquire};
        static IS_TAKEN: AtomicBool = AtomicBool::new(false);
        pub fn weather() {
            while IS_TAKEN.update(AcqRel, Acquire, |_| true) {}
        }",
        Some("src/lib.rs:5: a call to `update` on an atomic variable"),
    ),
    // Types that lock only internally (such as `OnceLock` and channels) and atomic counters are not
    // reported as locks.
    (
        "static COUNT: std::sync::atomic::AtomicUsize = std::sync::atomic::AtomicUsize::new(0);
        static CELL: std::sync::OnceLock<usize> = std::sync::OnceLock::new();
        pub fn weather() -> usize {
            let (to, from) = std::sync::mpsc::channel();
            let _ = to.send(*CELL.get_or_init(|| 7));
            COUNT.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            let shared = std::sync::Arc::new(7);
            let _ = std::sync::Arc::downgrade(&shared).upgrade();
            println!(\"{:?}\", from.recv());
            std::thread::spawn(|| 7).join().unwrap_or(0)
        }",
        None,
    ),
];

#[test]
#[ignore = "slow"]
fn build_detects_std_locks_and_spin_locks_in_compiled_code() {
    let dir = dir_with_submission(MINIMAL_LIB);
    for (text, expected) in LOCK_CASES {
        fs::write(dir.path("mine/src/lib.rs"), format!("{MINIMAL_LIB}\n{text}")).expect("written");
        let _ = fs::remove_dir_all(dir.path("target/grader/programs"));
        grader(&dir, "list -S mine").assert().success();
        let found = crate::read_json(&built_files(&dir, "locks.json")[0]);
        let found: protocol::Locks = serde_json::from_value(found).expect("locks");
        let mut found: Vec<&String> = found.foreign.values().chain(found.atomic.values()).collect();
        found.dedup();
        assert_eq!(found, Vec::from_iter(*expected), "{text}");
    }
}

#[test]
fn run_prints_the_compile_error_of_a_submission() {
    let dir = dir_with_submission("pub fn submission() -> contracts::Submission { nothing }");
    let done = grader(&dir, "run -S mine").assert().code(101);
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(stderr.contains("--> "), "the compiler's own words: {stderr}");
    let last = stderr.lines().last().unwrap_or_default();
    let named = "does not build: cannot find value `nothing` in this scope";
    assert!(last.starts_with("error: the package `mine` in `") && last.ends_with(named), "{last}");
}

#[test]
fn build_error_explains_a_missing_submission_function() {
    let done = grader(&dir_with_submission("pub fn submit() {}"), "run -S mine").assert().code(101);
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(
        stderr.trim_end().ends_with("must export `pub fn submission() -> contracts::Submission`"),
        "{stderr}"
    );
    assert!(!stderr.contains("main.rs"), "a file that nobody has: {stderr}");
}

/// Runs `grader list -S mine`, asserts that the build fails, and returns the standard error.
fn build_error(dir: &TestDir) -> String {
    let result = grader(dir, "list -S mine").assert().code(101);
    String::from_utf8_lossy(&result.get_output().stderr).into_owned()
}

/// Appends `text` to a file of the submission `mine`, and creates the file if needed.
fn append_to_submission(dir: &TestDir, file: &str, text: &str) {
    let file = dir.path("mine").join(file);
    let old = fs::read_to_string(&file).unwrap_or_default();
    fs::write(file, old + text).expect("written");
}

#[test]
fn build_rejects_forbidden_dependencies_and_build_scripts() {
    let dir = dir_with_submission(MINIMAL_LIB);
    append_to_submission(&dir, "Cargo.toml", "nowhere = { path = '../nowhere' }\n");
    let stderr = build_error(&dir);
    assert!(
        stderr.contains(
            "does not build: Cargo.toml:7: a submission may not depend on the crate `nowhere`"
        ),
        "{stderr}"
    );
    append_to_submission(&dir, "Cargo.toml", "[patch.crates-io]\n");
    fs::create_dir(dir.path("mine/.cargo")).expect("made");
    fs::write(dir.path("mine/build.rs"), "fn main() {}").expect("written");
    let stderr = build_error(&dir);
    for prefix in [
        "Cargo.toml:8: [patch] is not allowed",
        "build.rs: a submission may not have a build script",
        ".cargo: a submission",
    ] {
        assert!(stderr.lines().any(|line| line.starts_with(prefix)), "{stderr}");
    }
    assert!(stderr.ends_with("does not build: 3 problems were found\n"), "{stderr}");
}

#[test]
#[ignore = "slow"]
fn course_settings_can_allow_extra_dependencies() {
    let text =
        "pub fn submission() -> contracts::Submission { contracts::Submission(extra::NAME) }";
    let dir = dir_with_submission(text);
    append_to_submission(&dir, "Cargo.toml", "extra = { path = '../toolkit/extra' }\n");
    assert!(build_error(&dir).contains("a submission may not depend on the crate `extra`"));
    let extra = dir.path("toolkit/extra");
    append_to_submission(&dir, "Cargo.toml", "\n[features]\ndefault = []\n");
    let manifest = dir.path("mine/Cargo.toml");
    let text = fs::read_to_string(&manifest).expect("a file");
    fs::write(&manifest, text.replace("{ path = '../toolkit/extra' }", "'0.1'")).expect("written");
    // A plain path dependency on a toolkit package needs no separate workspace. Any other
    // dependency, such as one with a version, is built in a separate workspace.
    for (more, workspaces) in [("", 0), (", version = '0.1'", 1)] {
        let settings = format!("[build.dependencies]\nextra = {{ path = {extra:?}{more} }}\n");
        dir.write("grader.toml", &settings);
        let done = grader(&dir, "list --json -S mine").assert().success();
        let listed: serde_json::Value =
            serde_json::from_slice(&done.get_output().stdout).expect("JSON");
        assert_eq!(listed["submission"], "extra");
        let made = crate::files(&dir.path("target/grader"));
        assert_eq!(made.iter().filter(|name| name.starts_with("more-")).count(), workspaces);
    }
}

#[test]
fn build_rejects_unsafe_code_unless_allow_unsafe_is_set() {
    let text = format!(
        "{MINIMAL_LIB}\npub fn f(x: &i32) -> i32 {{ unsafe {{ *std::ptr::from_ref(x) }} }}"
    );
    let dir = dir_with_submission(&text);
    let stderr = build_error(&dir);
    assert!(stderr.contains("--> src/lib.rs:2:"), "{stderr}");
    assert!(
        stderr.ends_with(
            "usage of an `unsafe` block. This course does not allow `unsafe` code. Use only safe \
             Rust\n"
        ),
        "{stderr}"
    );
    dir.write("grader.toml", "[build]\nallow-unsafe = true\n");
    grader(&dir, "list -S mine").assert().success();
}

#[test]
fn submission_cannot_include_a_module_from_outside_the_package() {
    let dir = dir_with_submission(&format!(
        "#[path = \"../../toolkit/harness/src/lib.rs\"] mod stolen;\n{MINIMAL_LIB}"
    ));
    let stderr = build_error(&dir);
    assert!(stderr.contains("couldn't find file"), "{stderr}");
    assert!(stderr.contains("Only the package's `.rs` files are copied for the build"), "{stderr}");
}

#[test]
fn build_error_explains_why_data_files_cannot_be_included() {
    let dir = dir_with_submission(&format!(
        "pub const DATA: &str = include_str!(\"data.txt\");\n{MINIMAL_LIB}"
    ));
    dir.write("mine/src/data.txt", "1");
    let stderr = build_error(&dir);
    assert!(stderr.contains("Only the package's `.rs` files are copied for the build"), "{stderr}");
}

#[needs(landlock)]
#[test]
fn sandboxed_compiler_cannot_read_a_file_outside_the_submission() {
    let secret = tempfile::NamedTempFile::new().expect("a file");
    let dir = dir_with_submission(&format!(
        "pub const SECRET: &str = include_str!({:?});\n{MINIMAL_LIB}",
        secret.path()
    ));
    // Check that the `include_str!` succeeds without the sandbox, so that only the sandbox can
    // cause the failure below.
    grader(&dir, "list -S mine --sandbox off").assert().success();
    let done = grader(&dir, "list -S mine").output().expect("ended");
    let stderr = String::from_utf8_lossy(&done.stderr);
    assert_eq!(done.status.code(), Some(101), "{stderr}");
    assert!(stderr.contains("couldn't read"), "{stderr}");
}

#[test]
fn run_fails_a_submission_that_exits_with_0_during_tests() {
    let dir = dir_with_submission(&lib_source("exits"));
    grader(&dir, "run -S mine").assert().code(100).stderr_eq(str![[r#"
building the test suites (may take up to [..]) …
...
"#]]);
}

#[test]
#[ignore = "slow"]
fn run_truncates_long_compiler_output() {
    let huge = "x".repeat(1_500);
    let wrong = |number| format!("const C{number}: u8 = \"{huge}\";");
    let lib: Vec<String> = (0..4_000).map(wrong).collect();
    let dir = dir_with_submission(&lib.join("\n"));
    let done = grader(&dir, "run -S mine --gradescope results.json").assert().code(101);
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(stderr.contains("(and at least 999 more errors)"), "{stderr:.300}");
    assert!(stderr.len() < 1 << 20, "{} bytes", stderr.len());
    assert!(fs::metadata(dir.path("results.json")).expect("a file").len() < 100_000);
}

#[test]
fn compile_errors_cannot_inject_terminal_escapes_or_github_commands() {
    let text = "a\\n::error::b\\n  ##[group]c\\u{1b}[2J\\u{202e}";
    let dir = dir_with_submission(&format!("compile_error!(\"{text}\");"));
    let github = |command: Command| command.env("GITHUB_ACTIONS", "true");
    let done = github(grader(&dir, "run -S mine --github --color always")).assert().code(101);
    for bytes in [&done.get_output().stderr, &done.get_output().stdout] {
        let shown = String::from_utf8_lossy(bytes).into_owned();
        assert!(!shown.contains("##[") && !shown.contains("[2J\u{1b}"), "{shown}");
        assert!(!shown.contains('\u{202e}') && !shown.contains("\u{1b}[2J"), "{shown}");
        let commands = shown.lines().filter(|line| line.trim_start().starts_with("::"));
        let known = [
            "::error title=not graded::",
            "::error title=does not build,file=",
            "::stop-commands::",
        ];
        for line in commands {
            let ends = shown.contains(&format!("::stop-commands::{}", line.trim_matches(':')));
            assert!(ends || known.iter().any(|known| line.starts_with(known)), "{line}");
        }
    }
}

#[test]
fn github_annotation_shows_the_file_and_line_of_a_build_error() {
    let dir = dir_with_submission("fn one() -> u32 {\n    \"one\"\n}\n");
    let annotations = || {
        let run = grader(&dir, "run -S mine --github").env("GITHUB_WORKSPACE", dir.path(""));
        String::from_utf8_lossy(&run.assert().code(101).get_output().stdout).into_owned()
    };
    let place =
        "::error title=does not build,file=mine/src/lib.rs,line=2::mismatched types: expected";
    assert!(annotations().contains(place), "{}", annotations());
    dir.write("mine/build.rs", "fn main() {}");
    let place = "::error title=does not build,file=mine/build.rs,line=1::a submission may not have \
                 a build script";
    assert!(annotations().contains(place), "{}", annotations());
}

#[test]
fn build_rejects_a_library_path_that_looks_like_a_compiler_option() {
    let dir = dir_with_submission(MINIMAL_LIB);
    let package = |path: &str| {
        let manifest = format!(
            "[package]\nname = 'mine'\nedition = '2024'\n[lib]\npath = '{path}'\n[dependencies]\n\
             contracts = {{ path = '../toolkit/contracts' }}\n"
        );
        fs::write(dir.path("mine/Cargo.toml"), manifest).expect("written");
        let file = dir.path("mine").join(path);
        fs::create_dir_all(file.parent().expect("a folder")).expect("made");
        fs::write(file, "--cap-lints=allow\nsrc/lib.rs\n").expect("written");
    };
    for path in ["@/args.rs", "-C/args.rs", "src/@args.rs"] {
        package(path);
        let stderr = build_error(&dir);
        assert!(
            stderr.contains("Cargo.toml:5: the library's `path` in [lib] must be UTF-8 text"),
            "{stderr}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn submission_cannot_pass_a_source_file_as_a_linker_script() {
    let script = "../../../../../../../../../proc/self/cwd/source/src/script.rs";
    let block = |unsafety: &str| {
        format!(
            "#[link(name = \"{script}\", kind = \"dylib\", modifiers = \"+verbatim\")]\n\
             {unsafety}extern \"C\" {{}}\n{MINIMAL_LIB}"
        )
    };
    for edition in ["2021", "2024"] {
        for unsafety in ["", "unsafe "] {
            let dir = dir_with_submission(&block(unsafety));
            append_to_submission(
                &dir,
                "src/script.rs",
                "ASSERT(0, \"the linker script was read\")",
            );
            let manifest = dir.path("mine/Cargo.toml");
            let text = fs::read_to_string(&manifest).expect("a file");
            fs::write(&manifest, text.replace("2024", edition)).expect("written");
            let stderr = build_error(&dir);
            assert!(!stderr.contains("the linker script was read"), "{stderr}");
            if (edition, unsafety) != ("2024", "") {
                assert!(stderr.contains("This course does not allow `unsafe` code"), "{stderr}");
            }
            // Even if the course allows unsafe code, the linker must not read a source file.
            dir.write("grader.toml", "[build]\nallow-unsafe = true\n");
            let stderr = build_error(&dir);
            assert!(!stderr.contains("the linker script was read"), "{stderr}");
        }
    }
}

#[needs(landlock)]
#[test]
#[ignore = "slow"]
fn sandboxed_compiler_cannot_read_the_compiled_reference_solution() {
    let dir = dir_with_submission(MINIMAL_LIB);
    grader(&dir, "list --reference").assert().success();
    grader(&dir, "list -S mine").assert().success();
    // The submission's compiler gets a folder with only `contracts`. The other folders are for
    // linking. Their copies of the secret libraries must be as unreadable as cargo's originals.
    let lent = dir.path("target/grader/libraries");
    let folders: Vec<_> =
        crate::files(&lent).into_iter().map(|folder| crate::files(&lent.join(folder))).collect();
    let has_only_contracts = |names: &Vec<String>| {
        // The hidden files contain the checksums of the libraries.
        let libraries: Vec<_> = names.iter().filter(|name| !name.starts_with('.')).collect();
        libraries.len() == 2 && libraries.iter().all(|name| name.starts_with("libcontracts-"))
    };
    assert!(folders.iter().any(has_only_contracts), "{folders:?}");
    let mut secrets =
        ["libreference-*.rlib", "libharness-*.rlib"].map(|name| built_files(&dir, name)).concat();

    let includes = |file: &std::path::Path| {
        let text = format!("pub const STOLEN: &[u8] = include_bytes!({file:?});\n{MINIMAL_LIB}");
        fs::write(dir.path("mine/src/lib.rs"), text).expect("written");
    };
    let pinned = dir.path("target/grader/pinned");
    secrets.push(pinned.join(&crate::files(&pinned)[0]).join("judge"));
    for secret in secrets {
        includes(&secret);
        // Check that the `include_bytes!` succeeds without the sandbox, so that only the sandbox
        // can cause the failure below.
        grader(&dir, "list -S mine --sandbox off").assert().success();
        let done = grader(&dir, "list -S mine").output().expect("ended");
        let stderr = String::from_utf8_lossy(&done.stderr);
        assert_eq!(done.status.code(), Some(101), "{stderr}");
        assert!(stderr.contains("couldn't read"), "{stderr}");
    }
}

/// When rustc overflows its stack, it suggests setting `RUST_MIN_STACK`. `grader` must hide this
/// advice, because it does not pass that variable to rustc.
#[test]
fn build_error_explains_that_code_is_nested_too_deeply() {
    let nested =
        format!("pub fn deep() -> u64 {{ {}1{} }}", "(".repeat(60_000), ")".repeat(60_000));
    let dir = dir_with_submission(&format!("{MINIMAL_LIB}\n{nested}"));
    let done = grader(&dir, "list -S mine").assert().failure();
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(stderr.contains("some of the code is nested too deeply"), "{stderr}");
    assert!(!stderr.contains("RUST_MIN_STACK"), "{stderr}");
}
