//! Tests how a process adopts and kills orphaned descendants, and that a confined program exits
//! with its parent.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use confine::children;
use confine::process_stat::ProcessStat;
use libtest_mimic::Trial;
use rustix::process::{Pid, test_kill_process};

pub(crate) fn trials() -> Vec<Trial> {
    let subprocess_trial = |name: &'static str| {
        Trial::test(format!("orphans::{name}"), move || {
            let test_binary = std::env::current_exe().expect("a path");
            let output =
                Command::new(test_binary).args(["orphans", name]).output().expect("started");
            assert!(output.status.success(), "{output:?}");
            Ok(())
        })
    };
    vec![
        subprocess_trial("cleanup_kills_orphaned_daemons"),
        subprocess_trial("cleanup_skips_process_groups_of_running_children"),
        Trial::test("orphans::sandboxed_program_exits_when_the_parent_is_killed", || {
            sandboxed_program_exits_when_the_parent_is_killed();
            Ok(())
        }),
    ]
}

/// Runs the test case `case_name`. Each case needs a separate process, because it affects all
/// children of the process that runs it.
pub(crate) fn run_case(case_name: &str) -> ExitCode {
    match case_name {
        "cleanup_kills_orphaned_daemons" => cleanup_kills_orphaned_daemons(),
        "cleanup_skips_process_groups_of_running_children" => {
            cleanup_skips_process_groups_of_running_children();
        }
        "waits" => return wait_for_a_confined_child(),
        other => panic!("no scene is called {other}"),
    }
    ExitCode::SUCCESS
}

/// Checks that `end_orphans` kills a daemon and its child. Both have left the job's process group
/// and session, so killing the group would miss them.
fn cleanup_kills_orphaned_daemons() {
    let mut earlier_child = Command::new("/bin/sleep").arg("1000").spawn().expect("a child");
    children::adopt_orphans().expect("the kernel allows a subreaper");
    let daemon = "setsid sh -c 'echo $$; sleep 1000 & echo $!; wait' &";
    let mut job = children::spawn(shell_command(daemon).process_group(0)).expect("a job");
    let mut lines = BufReader::new(job.stdout.take().expect("piped")).lines();
    let pids: Vec<Pid> =
        lines.by_ref().take(2).map(|line| parse_pid(&line.expect("text"))).collect();
    job.wait().expect("a child");
    drop(job);
    // Retry until the timeout, because the kernel may need some time to report the daemons as
    // orphans after their parent has exited.
    let start = Instant::now();
    while pids.iter().any(|&pid| test_kill_process(pid).is_ok()) {
        assert!(start.elapsed() < EXIT_TIMEOUT, "still there: {pids:?}");
        children::end_orphans();
    }
    assert!(earlier_child.try_wait().expect("a child").is_none(), "it is no orphan");
    earlier_child.kill().expect("ours");
    earlier_child.wait().expect("ours");
}

/// Checks that `end_orphans` kills neither a running child nor an orphan in the process group of
/// that child.
fn cleanup_skips_process_groups_of_running_children() {
    children::adopt_orphans().expect("the kernel allows a subreaper");
    let inner = "sh -c 'sleep 1000 & echo $!'; read line";
    let mut job = children::spawn(shell_command(inner).process_group(0)).expect("a job");
    let mut lines = BufReader::new(job.stdout.take().expect("piped")).lines();
    let orphan = parse_pid(&lines.next().expect("a line").expect("text"));
    children::end_orphans();
    assert!(test_kill_process(orphan).is_ok(), "its job is not over");
    assert!(job.try_wait().expect("a child").is_none(), "it is our own");
    job.stdin.take().expect("piped").write_all(b"\n").expect("it reads");
    job.wait().expect("a child");
    drop(job);
    children::end_orphans();
    assert!(test_kill_process(orphan).is_err(), "{orphan:?} is still there");
}

/// Checks that a confined program exits when its parent is killed, although the parent has no
/// chance to stop it.
fn sandboxed_program_exits_when_the_parent_is_killed() {
    let test_binary = std::env::current_exe().expect("a path");
    let mut parent = Command::new(test_binary)
        .args(["orphans", "waits"])
        .stdout(Stdio::piped())
        .spawn()
        .expect("started");
    let mut lines = BufReader::new(parent.stdout.take().expect("piped")).lines();
    // The confined program prints its own PID, which proves that it is running.
    let program = parse_pid(&lines.next().expect("a line").expect("text"));
    parent.kill().expect("ours");
    parent.wait().expect("ours");
    let start = Instant::now();
    while is_alive(program) {
        assert!(start.elapsed() < EXIT_TIMEOUT, "{program:?} is still there");
        std::thread::sleep(Duration::from_millis(5));
    }
}

fn wait_for_a_confined_child() -> ExitCode {
    let sandbox = confine::Sandbox::new(confine::Mode::Auto).expect("nothing is required");
    let job = sandbox.job().expect("a job");
    let mut command = job.command("/bin/sh".as_ref(), &confine::Rules::for_system_programs());
    let mut child = command.args(["-c", "echo $$; exec sleep 1000"]).spawn().expect("started");
    child.wait().expect("a child");
    ExitCode::SUCCESS
}

/// Returns whether the process `pid` is running. A zombie process does not count as running.
fn is_alive(pid: Pid) -> bool {
    ProcessStat::for_process(pid).is_some_and(|stat| stat.state != 'Z')
}

/// Maximum time to wait for a process to exit. The exit is normally immediate, but can take longer
/// on a loaded machine.
const EXIT_TIMEOUT: Duration = Duration::from_secs(20);

fn shell_command(script: &str) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", script]).stdin(Stdio::piped()).stdout(Stdio::piped());
    shell
}

fn parse_pid(text: &str) -> Pid {
    Pid::from_raw(text.parse().expect("a process id")).expect("not 0")
}
