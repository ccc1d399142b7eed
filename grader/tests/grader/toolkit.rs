//! A toolkit that is small enough to build in a test. Its judge speaks the protocol, and the name
//! that a submission gives itself says how its runs end.

use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process;

use snapbox::cmd::Command;

use crate::{TestDir, versioned};

const CONTRACTS: &str = "pub struct Submission(pub &'static str);
impl Submission { pub fn new(name: &'static str) -> Self { Self(name) } }";

/// The judge has the program with the submission make each run.
const JUDGE: &str = r###"
use std::io::{Read, Write};
use std::process::{Command, ExitCode, Stdio};

fn main() -> ExitCode {
    if std::env::var_os("LAB_HARNESS_RUN").is_some() {
        return run();
    }
    let test = |suite: &str, id: &str, points: u32| format!(
        r##"{{"id":"{suite}/{id}","course_name":"Test{id}","description":"","steps":[],
        "points":{points},"limits":{{}}}}"##);
    let suites: Vec<String> = "SUITES".split(',').map(|suite| format!(
        r##"{{"id":"{suite}","title":"Suite","course":"C","budget_s":10,"nodes":true,"needs":"{}",
        "implemented":false,"tests":[{},{}]}}"##,
        if suite == "bank" { "bank" } else { "raft" },
        test(suite, "one", 1), test(suite, "two", 3))).collect();
    println!(r##"{{"protocol":PROTOCOL,"submission":"","suites":[{}]}}"##, suites.join(","));
    ExitCode::SUCCESS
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

const NODE: &str = r###"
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

/// Writes a library package.
fn package(folder: &Path, manifest: &str, lib: &str) {
    fs::create_dir_all(folder.join("src")).expect("a folder");
    fs::write(folder.join("Cargo.toml"), manifest).expect("written");
    fs::write(folder.join("src/lib.rs"), lib).expect("written");
}

fn manifest(name: &str, more: &str) -> String {
    format!("[package]\nname = '{name}'\nversion = '0.1.0'\nedition = '2024'\n{more}\n")
}

/// Writes a submission of this package name with this library.
pub(crate) fn write_submission(folder: &Path, name: &str, lib: &str) {
    let contracts = "[dependencies]\ncontracts = { path = '../toolkit/contracts' }";
    package(folder, &manifest(name, contracts), lib);
}

/// The library of a submission whose runs end in this way.
pub(crate) fn library(way: &str) -> String {
    format!(
        "pub fn submission() -> contracts::Submission {{\n    \
         contracts::Submission(\"{way}\")\n}}\n"
    )
}

/// A folder with a toolkit whose one suite is `s`.
pub(crate) fn dir_with_toolkit() -> TestDir {
    dir_with_suites("s")
}

/// A folder with a toolkit that has these suites, and that cargo has built.
pub(crate) fn dir_with_suites(suites: &str) -> TestDir {
    let (dir, built) = (TestDir::new(), built_toolkit(suites));
    copy(&[built.join("toolkit"), built.join("target")], &dir.path(""));
    dir
}

/// Returns a folder with that toolkit and what cargo builds of it, which all tests share.
fn built_toolkit(suites: &str) -> PathBuf {
    let mut hash = DefaultHasher::new();
    (include_str!("toolkit.rs"), protocol::PROTOCOL, suites).hash(&mut hash);
    let shared = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let built = shared.join(format!("small-toolkit-{:x}", hash.finish()));
    // A file, because nextest gives each test a process.
    let lock = fs::File::create(built.with_extension("lock")).expect("a file");
    lock.lock().expect("locked");
    if !built.exists() {
        let dir = dir_with_unbuilt_toolkit(suites);
        grader(&dir, "list --reference").assert().success();
        fs::remove_dir_all(dir.path("target/grader")).expect("removed");
        let stage = tempfile::tempdir_in(shared).expect("a folder");
        copy(&[dir.path("toolkit"), dir.path("target")], stage.path());
        fs::rename(stage.keep(), &built).expect("moved");
    }
    built
}

/// Copies `folders` with the times of their files, by which cargo knows that they are built.
fn copy(folders: &[PathBuf], into: &Path) {
    let copied = process::Command::new("cp").arg("-a").args(folders).arg(into).status();
    assert!(copied.expect("cp").success());
}

/// Like [`dir_with_suites`], before the toolkit's first build.
pub(crate) fn dir_with_unbuilt_toolkit(suites: &str) -> TestDir {
    let dir = TestDir::new();
    let toolkit = dir.path("toolkit");
    let members = "[workspace]\nresolver = '3'\n\
                   members = ['contracts', 'harness', 'node', 'submission-deps', 'reference', \
                   'extra']\n\
                   [profile.dev]\nopt-level = 0\ndebug = false\nincremental = false\n\
                   [profile.release]\nopt-level = 0";
    package(&toolkit, members, "");
    let contracts = "[dependencies]\ncontracts = { path = '../contracts' }";
    package(&toolkit.join("contracts"), &manifest("contracts", ""), CONTRACTS);
    package(&toolkit.join("node"), &manifest("node", contracts), &versioned(NODE));
    let judge = "[dependencies]\nnode = { path = '../node' }\n\
                 [[bin]]\nname = 'judge'\npath = 'src/main.rs'";
    package(&toolkit.join("harness"), &manifest("harness", judge), "pub use node::main;");
    dir.write("toolkit/harness/src/main.rs", &versioned(JUDGE).replace("SUITES", suites));
    package(&toolkit.join("submission-deps"), &manifest("submission-deps", contracts), "");
    package(&toolkit.join("extra"), &manifest("extra", ""), "pub const NAME: &str = \"extra\";");
    package(&toolkit.join("reference"), &manifest("reference", contracts), &library("model"));
    dir
}

/// `grader WORDS`, with that toolkit, and with what cargo needs.
pub(crate) fn grader(dir: &TestDir, words: &str) -> Command {
    let mut command = dir.bare(words);
    for (name, value) in variables(dir) {
        command = command.env(name, value);
    }
    command
}

/// The variables that `grader` needs for that toolkit, besides those of the test's folder.
pub(crate) fn variables(dir: &TestDir) -> Vec<(String, std::ffi::OsString)> {
    let cargo = ["HOME", "CARGO_HOME", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN"];
    let cargo = cargo.iter().filter_map(|name| Some(((*name).to_owned(), std::env::var_os(name)?)));
    // What a test grades is no session of whoever runs it.
    let own = [("GRADER_TOOLKIT", "toolkit"), ("GRADER_HISTORY", "history")];
    let own = own.map(|(name, folder)| (name.to_owned(), dir.path(folder).into_os_string()));
    cargo.chain(own).collect()
}
