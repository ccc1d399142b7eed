//! Tests how `grader` tells a stalled simulated run from a run that the simulation cannot judge.

use needs::needs;

use super::{FLAKY, UNDETERMINED, first_failure, grader, run_and_read_report};
use crate::{TestDir, read};

/// Hashing costs CPU time but no simulated time, so the loops reach the CPU limit first.
const TESTS_SOURCE: &str = r#"package stall

import ("crypto/sha256"; "math/rand"; "net"; "os"; "testing"; "time")

// The tests below always pass on the real clock, so a fallback cannot cause an expected failure.
func isSimulated() bool { return os.Getpid() == 5000000 }

func retry() {
	for state := make([]byte, 32<<20); ; time.Sleep(time.Microsecond) {
		sha256.Sum256(state)
	}
}

// The grader paces this client, so most of the run's simulated time consists of pauses.
func resend() {
	requests, replies := make(chan []byte), make(chan bool)
	go func() { for request := range requests { sha256.Sum256(request); replies <- false } }()
	for request := make([]byte, 256<<10); ; <-replies { requests <- request }
}

func TestRetries(t *testing.T) {
	time.Sleep(100 * time.Millisecond)
	if isSimulated() && rand.Intn(3) == 0 { resend() }
}

func TestWorks(t *testing.T) { go retry(); time.Sleep(900 * time.Millisecond) }

func TestListens(t *testing.T) {
	listener, err := net.Listen("unix", os.TempDir()+"/socket")
	if err != nil { t.Fatal(err) }
	go listener.Accept()
	if isSimulated() && rand.Intn(3) == 0 { <-make(chan bool) }
}

func TestReadsFileTime(t *testing.T) {
	about, _ := os.Stat(".")
	if about.ModTime(); isSimulated() { t.Fatal("simulated") }
}
"#;

fn dir_with_stalls() -> TestDir {
    let dir = super::dir_with_go_course();
    std::fs::create_dir_all(dir.path("stall")).expect("created");
    dir.write("stall/go.mod", "module stall\n\ngo 1.22\n");
    dir.write("stall/stall_test.go", TESTS_SOURCE);
    dir
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn stalled_run_fails_with_a_timeout_that_lists_the_goroutines() {
    let dir = dir_with_stalls();
    let words = "-S stall --seed 1 --count 20 --jobs 1 --fail-fast --time-limit 1 retries";
    let report = run_and_read_report(&dir, words, FLAKY);
    let failure = first_failure(&report);
    assert_eq!(failure["kind"], "time-limit", "{report:#}");
    assert!(failure["message"].to_string().contains("used up its CPU time"), "{failure}");
    assert!(failure["details"].to_string().contains("stall.resend at stall_test.go:"), "{failure}");
    assert!(report["totals"]["cpu_s"].as_f64() >= Some(6.0), "{report:#}");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn cpu_heavy_background_work_gives_an_undetermined_result() {
    let words = "replay -S stall --test go/works --seed 1 --time-limit 1";
    grader(&dir_with_stalls(), words).assert().code(UNDETERMINED);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn deadlock_is_reported_even_while_a_socket_is_listening() {
    let words = "-S stall --seed 1 --count 20 listens";
    let report = run_and_read_report(&dir_with_stalls(), words, FLAKY);
    assert_eq!(first_failure(&report)["kind"], "deadlock", "{report:#}");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn fallback_to_the_real_clock_still_offers_a_simulated_replay_command() {
    let words = "-S stall --count 1 reads-file-time";
    let report = run_and_read_report(&dir_with_stalls(), words, UNDETERMINED);
    let replay = report["suites"][0]["tests"][0]["warnings"][0]["replay"].as_str();
    assert!(replay.is_some_and(|line| !line.contains("--clock real")), "{report:#}");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn run_that_stalls_and_then_passes_on_the_real_clock_is_not_green_in_any_report() {
    let dir = dir_with_stalls();
    let test = "package stall\n\nimport (\"net\"; \"os\"; \"testing\")\n\n\
                func TestHangs(t *testing.T) {\n\
                listener, _ := net.Listen(\"unix\", os.TempDir()+\"/socket\")\n\
                if isSimulated() { listener.Accept() } }\n";
    dir.write("stall/hangs_test.go", test);
    let report =
        run_and_read_report(&dir, "-S stall hangs --junit junit.xml --tap out.tap", UNDETERMINED);
    let test = &report["suites"][0]["tests"][0];
    assert_eq!((&test["verdict"], &test["replaced_runs"]), (&"undetermined".into(), &1.into()));
    assert!(read(&dir.path("junit.xml")).contains("<error "));
    assert!(read(&dir.path("out.tap")).contains("not ok 1"));

    let shard = "run -S stall --tests stall hangs --seed 1 --shard 1/1 --part part";
    grader(&dir, shard).assert().success();
    grader(&dir, "merge part").assert().code(UNDETERMINED);
    run_and_read_report(&dir, "-S stall hangs --clock real", 0);
}
