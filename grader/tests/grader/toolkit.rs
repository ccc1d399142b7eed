//! A fake toolkit that is small enough to build in a test. Its judge implements the harness
//! protocol but runs no real tests. The name that a submission reports, such as `good` or `flaky`,
//! determines the results of its runs.

use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process;

use snapbox::cmd::Command;

use crate::{TestDir, with_protocol_version};

const CONTRACTS_SOURCE: &str = "pub struct Submission(pub &'static str);
impl Submission { pub fn new(name: &'static str) -> Self { Self(name) } }";

/// Source code of the fake judge's library, which is linked with a submission for runs in one
/// process.
const HARNESS_SOURCE: &str = r###"
pub use node::Allocator;
use std::process::ExitCode;

pub fn main(submission: fn() -> contracts::Submission) -> ExitCode {
    if std::env::var_os("LAB_HARNESS_RUN").is_some() {
        return node::main(submission);
    }
    print_catalogue(submission().0)
}

pub fn print_catalogue(name: &str) -> ExitCode {
    let test = |suite: &str, id: &str, points: u32| format!(
        r##"{{"id":"{suite}/{id}","course_name":"Test{id}","description":"","steps":[],
        "points":{points},"limits":{{}}}}"##);
    let suites: Vec<String> = "SUITES".split(',').map(|suite| format!(
        r##"{{"id":"{suite}","title":"Suite","course":"C","budget_s":10,"nodes":true,"needs":"{}",
        "implemented":{},"tests":[{},{}]}}"##,
        if suite == "bank" { "bank" } else { "raft" }, !name.is_empty(),
        test(suite, "one", 1), test(suite, "two", 3))).collect();
    let suites = suites.join(",");
    println!(r##"{{"protocol":PROTOCOL,"submission":"{name}","suites":[{suites}]}}"##);
    ExitCode::SUCCESS
}
"###;

/// Source code of the fake judge. It forwards each run request to the node program, which contains
/// the submission.
const JUDGE_SOURCE: &str = r###"
use std::io::{Read, Write};
use std::process::{Command, ExitCode, Stdio};

fn main() -> ExitCode {
    if std::env::var_os("LAB_HARNESS_RUN").is_some() {
        return run();
    }
    harness::print_catalogue("")
}

fn run() -> ExitCode {
    let mut request = String::new();
    std::io::stdin().read_to_string(&mut request).unwrap();
    let (_, node) = request.split_once(r#""node":{"path":""#).unwrap();
    let path = &node[..node.find('"').unwrap()];
    let mut node = Command::new(path).stdin(Stdio::piped()).spawn().unwrap();
    node.stdin.take().unwrap().write_all(request.as_bytes()).unwrap();
    ExitCode::from(node.wait().unwrap().code().unwrap_or(1) as u8)
}
"###;

const NODE_SOURCE: &str = r###"
pub use std::alloc::System as Allocator;
use std::process::ExitCode;

pub fn main(submission: fn() -> contracts::Submission) -> ExitCode {
    let name = submission().0;
    if std::env::var_os("LAB_HARNESS_RUN").is_some() {
        return run(name);
    }
    println!(r##"{{"protocol":PROTOCOL,"submission":"{name}","contracts":["raft","bank"]}}"##);
    ExitCode::SUCCESS
}

/// One run, which ends as the submission's name says.
fn run(name: &str) -> ExitCode {
    let mut request = String::new();
    std::io::stdin().read_line(&mut request).unwrap();
    let field = |name: &str| {
        let start = request.find(&format!("\"{name}\":")).unwrap() + name.len() + 3;
        let value = request[start..].trim_start_matches('"');
        value[..value.find(['"', ',', '}']).unwrap()].to_owned()
    };
    let even = field("seed").ends_with(['0', '2', '4', '6', '8']);
    let one = field("test").ends_with("/one");
    let failure = match name {
        "exits" => std::process::exit(0),
        "slow" => { std::thread::sleep(std::time::Duration::from_millis(300)); None }
        "waits" => {
            let program = std::env::current_exe().unwrap();
            while program.ancestors().any(|folder| folder.join("keep-waiting").exists()) {
                std::thread::sleep(std::time::Duration::from_millis(10));
            }
            None
        }
        "hangs" => loop { std::thread::park() },
        "bad" => Some("check"),
        "half" if one => Some("check"),
        "flaky" if one && even => Some("check"),
        "loops" => Some("endless-loop"),
        "internal" if one => Some("internal"),
        _ if limit_of_rpcs(&request) < 20 => Some("rpc-limit"),
        _ => None,
    };
    if failure.is_some() {
        eprintln!("it says something");
    }
    let verdict = match failure {
        None => r#""pass""#.to_owned(),
        Some(kind) => format!(r#""fail","failure":{{"kind":"{kind}","message":"it {kind}s"}}"#),
    };
    let (nonce, test, seed, clock) = (field("nonce"), field("test"), field("seed"), field("clock"));
    let echo = format!(r#""nonce":"{nonce}","test":"{test}","seed":{seed},"clock":"{clock}""#);
    let times = r#""virtual_s":1.5,"wall_s":0.001,"cpu_s":0.001,"servers":3,"rpcs":20"#;
    let rest = r#""bytes":1000,"commits":5,"steps":100,"trace_hash":"0000000000000007""#;
    let warnings = if name == "wasteful" && one { r#""it wastes""# } else { "" };
    let outcome = format!(r#""verdict":{verdict},"warnings":[{warnings}]"#);
    println!(r#"{{"protocol":PROTOCOL,{echo},{outcome},{times},{rest}}}"#);
    ExitCode::from(u8::from(failure.is_some()))
}

fn limit_of_rpcs(request: &str) -> u64 {
    let Some((_, limit)) = request.split_once("\"rpcs\":") else { return u64::MAX };
    limit[..limit.find([',', '}']).unwrap()].parse().unwrap()
}
"###;

/// Writes a library package to `folder`, with `manifest` as its `Cargo.toml` and `lib` as its
/// `src/lib.rs`.
fn write_package(folder: &Path, manifest: &str, lib: &str) {
    fs::create_dir_all(folder.join("src")).expect("a folder");
    fs::write(folder.join("Cargo.toml"), manifest).expect("written");
    fs::write(folder.join("src/lib.rs"), lib).expect("written");
}

fn manifest_text(name: &str, extra_lines: &str) -> String {
    format!("[package]\nname = '{name}'\nversion = '0.1.0'\nedition = '2024'\n{extra_lines}\n")
}

/// Writes a submission to `folder`, with the package name `name` and with `lib` as its
/// `src/lib.rs`.
pub(crate) fn write_submission(folder: &Path, name: &str, lib: &str) {
    let contracts = "[dependencies]\ncontracts = { path = '../toolkit/contracts' }";
    write_package(folder, &manifest_text(name, contracts), lib);
}

/// Returns the `lib.rs` of a submission with the given `behaviour`, such as `good`, `bad` or
/// `flaky`. The behaviour determines the results of the runs.
pub(crate) fn lib_source(behaviour: &str) -> String {
    format!(
        "pub fn submission() -> contracts::Submission {{\n    \
         contracts::Submission(\"{behaviour}\")\n}}\n"
    )
}

/// Creates a test folder with a prebuilt fake toolkit whose only suite is `s`.
pub(crate) fn dir_with_toolkit() -> TestDir {
    dir_with_suites("s")
}

/// Creates a test folder with a prebuilt fake toolkit that has the comma-separated `suites`.
pub(crate) fn dir_with_suites(suites: &str) -> TestDir {
    let (dir, built) = (TestDir::new(), built_toolkit(suites));
    copy_with_mtimes(&[built.join("toolkit"), built.join("target")], &dir.path(""));
    dir
}

/// Returns the shared cache folder that contains the fake toolkit with `suites` and its build
/// output. Builds the toolkit on first use.
fn built_toolkit(suites: &str) -> PathBuf {
    let mut hash = DefaultHasher::new();
    (include_str!("toolkit.rs"), protocol::PROTOCOL, suites).hash(&mut hash);
    let shared = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let built = shared.join(format!("small-toolkit-{:x}", hash.finish()));
    // Use a file lock, because nextest runs each test in a separate process.
    let lock = fs::File::create(built.with_extension("lock")).expect("a file");
    lock.lock().expect("locked");
    if !built.exists() {
        let dir = dir_with_unbuilt_toolkit(suites);
        // In CI, `grader` also builds the judge's executable.
        grader(&dir, "list --reference").env("CI", "true").assert().success();
        fs::remove_dir_all(dir.path("target/grader")).expect("removed");
        let stage = tempfile::tempdir_in(shared).expect("a folder");
        copy_with_mtimes(&[dir.path("toolkit"), dir.path("target")], stage.path());
        fs::rename(stage.keep(), &built).expect("moved");
    }
    built
}

/// Copies `folders` and preserves the modification times, so that cargo does not rebuild the
/// copies.
fn copy_with_mtimes(folders: &[PathBuf], into: &Path) {
    let copied = process::Command::new("cp").arg("-a").args(folders).arg(into).status();
    assert!(copied.expect("cp").success());
}

/// Like [`dir_with_suites`], but does not build the toolkit.
pub(crate) fn dir_with_unbuilt_toolkit(suites: &str) -> TestDir {
    let dir = TestDir::new();
    let toolkit = dir.path("toolkit");
    let members = "[workspace]\nresolver = '3'\n\
                   members = ['contracts', 'harness', 'node', 'submission-deps', 'reference', \
                   'extra']\n\
                   [profile.dev]\nopt-level = 0\ndebug = false\nincremental = false\n\
                   [profile.release]\nopt-level = 0";
    write_package(&toolkit, members, "");
    let contracts = "[dependencies]\ncontracts = { path = '../contracts' }";
    write_package(&toolkit.join("contracts"), &manifest_text("contracts", ""), CONTRACTS_SOURCE);
    write_package(
        &toolkit.join("node"),
        &manifest_text("node", contracts),
        &with_protocol_version(NODE_SOURCE),
    );
    let judge = "[dependencies]\ncontracts = { path = '../contracts' }\n\
                 node = { path = '../node' }\n\
                 [[bin]]\nname = 'judge'\npath = 'src/main.rs'";
    write_package(
        &toolkit.join("harness"),
        &manifest_text("harness", judge),
        &with_protocol_version(HARNESS_SOURCE).replace("SUITES", suites),
    );
    dir.write("toolkit/harness/src/main.rs", JUDGE_SOURCE);
    write_package(
        &toolkit.join("submission-deps"),
        &manifest_text("submission-deps", contracts),
        "",
    );
    write_package(
        &toolkit.join("extra"),
        &manifest_text("extra", ""),
        "pub const NAME: &str = \"extra\";",
    );
    write_package(
        &toolkit.join("reference"),
        &manifest_text("reference", contracts),
        &lib_source("model"),
    );
    dir
}

/// Returns a command that runs `grader ARGS` with the fake toolkit and with the environment
/// variables that cargo needs.
pub(crate) fn grader(dir: &TestDir, args: &str) -> Command {
    let mut command = dir.plain_grader(args);
    for (name, value) in toolkit_env(dir) {
        command = command.env(name, value);
    }
    command
}

/// Returns the environment variables that `grader` needs to build and use the fake toolkit, in
/// addition to the variables that `TestDir` sets.
pub(crate) fn toolkit_env(dir: &TestDir) -> Vec<(String, std::ffi::OsString)> {
    let cargo_vars = ["HOME", "CARGO_HOME", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN"];
    let cargo_vars =
        cargo_vars.iter().filter_map(|name| Some(((*name).to_owned(), std::env::var_os(name)?)));
    // Use a separate history folder, so that test sessions do not appear in the developer's own
    // history.
    let grader_vars = [("GRADER_TOOLKIT", "toolkit"), ("GRADER_HISTORY", "history")];
    let grader_vars =
        grader_vars.map(|(name, folder)| (name.to_owned(), dir.path(folder).into_os_string()));
    cargo_vars.chain(grader_vars).collect()
}
