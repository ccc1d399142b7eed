//! Tests Go labs on a machine that lacks a kernel feature or a resource. Either students get their
//! normal points, or `grader` gives no grades at all.

use rustix::io::Errno;

use super::*;
use crate::gradescope::deny_syscall;

const PIDFD_OPEN: i64 = 434;

/// A Go test that starts two child processes. The first child starts a grandchild and exits
/// normally. The test kills the second child.
const CHILD_PROCESS_TEST: &str = r#"package family

import (
	"os"
	"os/exec"
	"testing"
	"time"
)

func as(role string) *exec.Cmd {
	child := exec.Command(os.Args[0])
	child.Env = []string{"ROLE=" + role}
	return child
}

func TestMain(m *testing.M) {
	switch os.Getenv("ROLE") {
	case "":
		os.Exit(m.Run())
	case "parent":
		if as("child").Run() != nil {
			os.Exit(1)
		}
	case "sleeper":
		time.Sleep(time.Hour)
	}
}

func TestFamily(t *testing.T) {
	sleeper := as("sleeper")
	sleeper.Start()
	if err := as("parent").Run(); err != nil {
		t.Fatal(err)
	}
	sleeper.Process.Kill()
	sleeper.Wait()
}
"#;

/// Creates a test folder with the Go lab `family`, whose test starts child processes.
fn dir_with_family_lab() -> TestDir {
    let dir = TestDir::new();
    fs::create_dir(dir.path("family")).expect("a new folder");
    dir.write("family/go.mod", "module family\n\ngo 1.22\n");
    dir.write("family/family_test.go", CHILD_PROCESS_TEST);
    dir
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn subprocesses_use_the_simulated_clock_on_kernels_without_pidfd_open() {
    const LANDLOCK_CREATE_RULESET: i64 = 444;
    let dir = dir_with_family_lab();
    // Deny Landlock too, because a kernel without `pidfd_open` also lacks Landlock.
    deny_syscall(PIDFD_OPEN, Errno::NOSYS);
    deny_syscall(LANDLOCK_CREATE_RULESET, Errno::NOSYS);
    let report = run_and_read_report(&dir, "-S family --count 5", 0).to_string();
    assert!(!report.contains("real clock"), "{report}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn lab_with_subprocesses_falls_back_to_the_real_clock_if_pidfd_open_is_denied() {
    let dir = dir_with_family_lab();
    deny_syscall(PIDFD_OPEN, Errno::PERM);
    let report = run_and_read_report(&dir, "-S family --count 2", UNDETERMINED).to_string();
    assert!(!report.contains("stuck in a system call"), "{report}");
}

/// Creates a test folder with the course's tests and a class of one student.
fn dir_with_one_student() -> TestDir {
    let dir = dir_with_family_lab();
    fs::create_dir_all(dir.path("class/ann")).expect("a new folder");
    dir.write("family/use_test.go", "package family\n\nvar _ = Name\n");
    dir.write("class/ann/go.mod", "module family\n\ngo 1.22\n");
    dir.write("class/ann/name.go", "package family\n\nconst Name = \"ann\"\n");
    dir.write("grader.toml", "count = 2\njobs = 2\n\n[go]\ntests = 'family'\n");
    dir
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_exits_with_an_error_if_the_open_file_limit_is_too_low() {
    let dir = dir_with_one_student();
    let mut shell = dir.process(Path::new("bash"));
    shell.args(["-c", "ulimit -n 1023 && exec \"$0\" run -S class/ann"]).arg(grader_path());
    let done = shell.env("CARGO_TARGET_DIR", target_dir()).output().expect("a shell");
    let stderr = String::from_utf8_lossy(&done.stderr);
    assert_eq!(done.status.code(), Some(MACHINE), "{stderr}");
    assert!(stderr.contains("only 1023 open files, but grading needs 1024"), "{stderr}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn submission_that_prints_fake_system_errors_still_gets_zero_points() {
    let dir = dir_with_one_student();
    dir.write("grader.toml", "count = 1\n[go]\ntests = 'family'\nflags = ['-test.short']\n");
    let words = r"flag provided but not defined: -test.short\nnewosproc: out of memory\n";
    let init = format!("func init() {{ print(\"{words}\"); panic(0) }}");
    dir.write("class/ann/name.go", &format!("package family\nconst Name = \"ann\"\n{init}\n"));
    grader(&dir, "run -S class/ann --gradescope results.json").assert().code(TESTS_FAILED);
    assert_eq!(crate::read_json(&dir.path("results.json"))["score"], 0.0);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn grading_writes_no_results_if_the_thread_limit_is_too_low() {
    let dir = dir_with_one_student();
    let limited = |words: &str| {
        let mut shell = dir.process(Path::new("bash"));
        shell.args(["-c", &format!("ulimit -u 60 && exec \"$0\" {words}")]).arg(grader_path());
        let done = shell.env("CARGO_TARGET_DIR", target_dir()).output().expect("a shell");
        let stderr = String::from_utf8_lossy(&done.stderr);
        assert_eq!(done.status.code(), Some(MACHINE), "{stderr}");
        assert!(stderr.contains("`ulimit -u`"), "{stderr}");
    };
    limited("class class");
    limited("run -S class/ann --gradescope results.json");
    assert!(!dir.path("class-grades/summary.csv").exists() && !dir.path("results.json").exists());
    grader(&dir, "class class").assert().success();
    assert!(read(&dir.path("class-grades/summary.csv")).contains("\nann,,graded,1,1,"));
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_still_passes_when_unfinished_rpcs_exceed_the_checker_memory_limit() {
    let dir = dir_with_go_course();
    let odd = r#"package raft

func (rf *Raft) odd() {
	for n := 0; n < 70000; n++ {
		func() {
			defer func() { recover() }()
			rf.peers[0].Call("Raft.Odd", nil, nil)
		}()
	}
}
"#;
    dir.write("lab/raft/odd.go", odd);
    edit_raft_file(&dir, "raft.go", &[["rf.wait()", "go rf.odd(); rf.wait()"]]);
    let report = run_and_read_report(&dir, "--test initial-election --count 1", 0).to_string();
    assert!(report.contains("the checks would need more than 128 MiB"), "{report}");
}
