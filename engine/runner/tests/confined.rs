//! Tests the sandbox and the resource limits of a run, with shell scripts as the programs. If a run
//! is limited to one process, its script can use only shell builtins.

#![allow(
    clippy::disallowed_methods,
    reason = "it lives outside every world and waits for processes"
)]

use std::fs;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use confine::place::open_folder;
use confine::{Mode, Rules, Sandbox, children};
use libtest_mimic::{Arguments, Completion, Trial};
use protocol::{Clock, FailureKind, Request};
use runner::{Allowance, CancelToken, Program, RunResult, run_once};

fn main() -> ExitCode {
    confine::launch_if_asked();
    children::adopt_orphans().expect("the kernel allows a subreaper");
    let trial = |name: &str, check: fn()| {
        Trial::test(name, move || {
            check();
            Ok(())
        })
    };
    let trials = vec![
        trial(
            "run_does_not_inherit_environment_variables",
            run_does_not_inherit_environment_variables,
        ),
        trial("run_fails_above_the_memory_limit", run_fails_above_the_memory_limit),
        trial(
            "memory_limit_applies_to_the_whole_process_group",
            memory_limit_applies_to_the_whole_process_group,
        ),
        trial(
            "failed_allocation_is_reported_as_a_memory_failure",
            failed_allocation_is_reported_as_a_memory_failure,
        ),
        trial(
            "run_fails_if_many_files_exceed_the_disk_limit",
            run_fails_if_many_files_exceed_the_disk_limit,
        ),
        trial(
            "run_fails_if_one_file_exceeds_the_disk_limit",
            run_fails_if_one_file_exceeds_the_disk_limit,
        ),
        Trial::ignorable_test("unreadable_folder_fails_the_disk_usage_check", || {
            if rustix::process::geteuid().is_root() {
                return Ok(Completion::ignored_with("nothing is closed to root"));
            }
            unreadable_folder_fails_the_disk_usage_check();
            Ok(Completion::Completed)
        }),
        trial(
            "temp_folder_is_removed_even_with_unreadable_subfolders",
            temp_folder_is_removed_even_with_unreadable_subfolders,
        ),
        trial("trace_is_written_to_the_requested_file", trace_is_written_to_the_requested_file),
        trial(
            "missing_program_is_an_internal_error_in_the_sandbox",
            missing_program_is_an_internal_error_in_the_sandbox,
        ),
        trial(
            "background_processes_are_killed_after_the_run",
            background_processes_are_killed_after_the_run,
        ),
        trial(
            "programs_of_one_run_share_a_private_tmp_folder",
            programs_of_one_run_share_a_private_tmp_folder,
        ),
        trial("common_shell_tools_work_in_the_sandbox", common_shell_tools_work_in_the_sandbox),
    ];
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

fn request(clock: Clock) -> Request {
    Request { clock, ..Request::new("suite/test", 7, "n0nce") }
}

/// Returns a program that runs `script` in `/bin/sh`, with every sandbox protection that this
/// machine supports.
fn confined_shell(script: &str) -> Program {
    let sandbox = Sandbox::new(Mode::Auto).expect("nothing is required");
    Program {
        args: vec!["-c".into(), script.into()],
        env: vec![("OWN".into(), "own".into())],
        ..Program::confined("/bin/sh", &sandbox)
    }
}

/// Returns the resource limits for these tests. They are for the real clock, because such runs get
/// a temporary folder. `processes` sets whether the run may spawn subprocesses.
fn allowance(processes: bool) -> Allowance {
    Allowance {
        memory_bytes: Some(100 << 20),
        disk_bytes: Some(20 << 20),
        processes,
        log_bytes: 1000,
        ..Allowance::for_test(Clock::Real, 60.0)
    }
}

fn run(script: &str, allowance: &Allowance) -> RunResult {
    let cancel = CancelToken::new().expect("a token");
    run_once(&confined_shell(script), &request(Clock::Real), allowance, &cancel)
}

/// Runs `script`, and asserts that the run fails with `kind` and a message that contains `message`.
#[track_caller]
fn expect_verdict(
    script: &str,
    allowance: &Allowance,
    kind: FailureKind,
    message: &str,
) -> RunResult {
    let result = run(script, allowance);
    let failure = result.failure().expect("no shell passes");
    // If this process stalls during the run, the runner reports an internal error that quotes the
    // message of the original failure.
    let quote = failure.details.iter().find(|line| line.starts_with("the suspended run failed"));
    let expected_kind = if quote.is_some() { FailureKind::Internal } else { kind };
    assert_eq!(failure.kind, expected_kind, "{result:?}");
    assert!(quote.unwrap_or(&failure.message).contains(message), "{failure}");
    result
}

fn run_does_not_inherit_environment_variables() {
    // Cargo sets this variable for tests, so it serves as a variable that the run must not inherit.
    assert!(std::env::var_os("CARGO_PKG_NAME").is_some());
    let result = run(r#"echo "<$CARGO_PKG_NAME> <$OWN> <$TMPDIR>" >&2"#, &allowance(false));
    let last_line = result.log.last_lines(1).remove(0);
    assert!(last_line.starts_with("<> <own> <") && last_line.contains("/run-"), "{last_line}");
}

/// A shell script that doubles the size of a variable in an endless loop.
const MEMORY_HOG_SCRIPT: &str = "x=0123456789; while :; do x=$x$x; done";

fn run_fails_above_the_memory_limit() {
    expect_verdict(
        MEMORY_HOG_SCRIPT,
        &allowance(false),
        FailureKind::Memory,
        "of memory. The limit is 100 MiB",
    );
}

/// Checks that the memory limit applies to the sum over a process group. Each single process stays
/// below the limit.
fn memory_limit_applies_to_the_whole_process_group() {
    // Each process holds 40 MB in a shell variable.
    let member = "x=0123456789; for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22; \
                  do x=$x$x; done; read line";
    let script = format!("for n in 1 2 3 4 5 6; do ({member}) <&9 & done 9<&0; wait");
    // Connect the shell's stdin to a pipe that gets no data, so that `read` blocks.
    let script = format!("sleep 1000 | sh -c '{script}'");
    expect_verdict(
        &script,
        &allowance(true),
        FailureKind::Memory,
        "of memory. The limit is 100 MiB",
    );
}

fn failed_allocation_is_reported_as_a_memory_failure() {
    let script = "echo 'memory allocation of 7 bytes failed' >&2; kill -ABRT $$";
    let message = "memory allocation of 7 bytes failed: the run tried to allocate more memory than \
                   its limit allows";
    expect_verdict(script, &allowance(false), FailureKind::Memory, message);
}

/// A shell script that writes one-megabyte files in an endless loop.
const DISK_FILL_SCRIPT: &str = r#"x=0123456789abcdef
    for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16; do x=$x$x; done
    n=0; while :; do n=$((n + 1)); echo "$x" > "$TMPDIR/$n"; done"#;

fn run_fails_if_many_files_exceed_the_disk_limit() {
    expect_verdict(
        DISK_FILL_SCRIPT,
        &allowance(false),
        FailureKind::Disk,
        "in temporary files. The limit is 20 MiB",
    );
}

fn run_fails_if_one_file_exceeds_the_disk_limit() {
    let script = r#"x=0123456789abcdef
        for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16; do x=$x$x; done
        exec > "$TMPDIR/long"; while :; do echo "$x"; done"#;
    let small_disk = Allowance { disk_bytes: Some(4 << 20), ..allowance(false) };
    // The failure kind is the same whether the kernel's file size limit or the runner's check of
    // the folder triggers first.
    expect_verdict(script, &small_disk, FailureKind::Disk, " 4 MiB");
}

fn unreadable_folder_fails_the_disk_usage_check() {
    let script = r#"mkdir -m 0 "$TMPDIR/closed"; sleep 1000"#;
    expect_verdict(
        script,
        &allowance(true),
        FailureKind::Disk,
        "where the grader cannot measure their size",
    );
}

fn temp_folder_is_removed_even_with_unreadable_subfolders() {
    let script = r#"echo "$TMPDIR" >&2; cd "$TMPDIR"
        mkdir -p a/b; ln -s /usr link; mkdir -m 0 a/closed; exit 3"#;
    let result = run(script, &allowance(true));
    let folder = result.log.last_lines(1).remove(0);
    assert!(folder.contains("/run-"), "{result:?}");
    assert!(!fs::exists(&folder).expect("a path"), "{folder} is still there");
}

fn trace_is_written_to_the_requested_file() {
    let folder = tempfile::tempdir().expect("a folder");
    let trace_path = folder.path().join("trace");
    let request = Request { trace: Some(trace_path.clone()), ..request(Clock::Sim) };
    // The script extracts the trace path from the JSON request on its stdin.
    let script = r#"read -r request; to=${request#*\"trace\":\"}; echo events > "${to%%\"*}""#;
    let cancel = CancelToken::new().expect("a token");
    let result = run_once(&confined_shell(script), &request, &allowance(false), &cancel);
    assert_eq!(fs::read_to_string(trace_path).ok().as_deref(), Some("events\n"), "{result:?}");
}

fn missing_program_is_an_internal_error_in_the_sandbox() {
    let program = Program { path: "/no/such/harness".into(), ..confined_shell("") };
    let cancel = CancelToken::new().expect("a token");
    let result = run_once(&program, &request(Clock::Sim), &allowance(false), &cancel);
    let failure = result.failure().expect("it cannot pass");
    assert_eq!(failure.kind, FailureKind::Internal);
    assert!(failure.message.contains("`/no/such/harness`: No such file"), "{failure}");
}

fn background_processes_are_killed_after_the_run() {
    // The first `sleep` leaves its process group, unless the sandbox blocks `setsid`.
    let script = "setsid sleep 1000 & echo $! >&2; sleep 1000 & echo $! >&2; exit 3";
    let result = run(script, &allowance(true));
    let pids = result.log.last_lines(2);
    let start = Instant::now();
    while pids.iter().any(|pid| fs::exists(format!("/proc/{pid}")).expect("a path")) {
        assert!(start.elapsed() < Duration::from_secs(20), "still there: {pids:?}");
        children::end_orphans();
    }
}

/// Runs `script` as a test that may start the programs in the folders `starts`. Returns the last
/// line of its log.
fn run_with_programs(script: &str, starts: Vec<PathBuf>) -> String {
    let program =
        Program { program_folders: Some(starts), ..confined_shell(&format!("set -e; {script}")) };
    let cancel = CancelToken::new().expect("a token");
    let result = run_once(&program, &request(Clock::Real), &allowance(true), &cancel);
    assert_eq!(result.exit, "status 0", "{result:?}");
    result.log.last_lines(1).remove(0)
}

fn programs_of_one_run_share_a_private_tmp_folder() {
    let outer = open_folder("starts-", "/tmp".as_ref()).expect("a folder");
    let programs = open_folder("programs-", outer.path()).expect("a folder");
    let tool = programs.path().join("tool");
    // Copy in a subprocess. A process that another test spawns could inherit the open file, and a
    // file that is open for writing cannot be executed.
    let mut install = Command::new("install");
    install.args(["-m", "755", "/bin/cat"]).arg(&tool);
    assert!(children::spawn(&mut install).expect("started").wait().expect("ended").success());
    fs::write(outer.path().join("other"), "").expect("written");
    let (starts, outer, tool) =
        (vec![programs.path().into()], outer.path().display(), tool.display());
    if !Sandbox::new(Mode::Auto).expect("nothing is required").can_mount_temp(&Rules::default()) {
        assert!(run_with_programs("echo $TMPDIR >&2", starts).contains("/run-"));
        return;
    }
    let script = format!(
        "echo shared > {outer}.note
         if cp {tool} {tool}.new || mv {outer} /tmp/moved || test -e {outer}/other; then exit 1; fi
         cd /var/tmp; echo $TMPDIR $({tool} *.note) >&2"
    );
    assert_eq!(run_with_programs(&script, starts), "/tmp shared");
    assert!(!fs::exists(format!("{outer}.note")).expect("a path"));
}

fn common_shell_tools_work_in_the_sandbox() {
    let script = r#"cd "$(mktemp -d)"; printf 'b\na\n' > list; cp -p list copy; touch copy . new
        chmod +x copy; cp /bin/cat own; timeout 60 bash -c 'cmp <(./own copy) list'
        echo $(sort list) $(find . -name 'n*') >&2"#;
    assert_eq!(run_with_programs(script, Vec::new()), "a b ./new");
}
