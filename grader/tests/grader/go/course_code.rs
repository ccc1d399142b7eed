//! Tests that a student loses no points because of the course's own Go code. The tests cover race
//! conditions in that code, and loops that `grader` might slow down by pacing.

use needs::needs;
use serde_json::Value;

use super::{FLAKY, run_and_read_report};
use crate::TestDir;

/// Go code with two race conditions. `Add` loses an increment, and `Note` crashes, but only if
/// another goroutine runs between their two critical sections.
const RACY_TALLY_SOURCE: &str = "
import \"sync\"

var (
	mu    sync.Mutex
	count int
	notes = &[]int{}
)

func locked(do func()) { mu.Lock(); defer mu.Unlock(); do() }
func Count() int       { return count }
func Close()           { locked(func() { notes = nil }) }

func Add() {
	old := 0
	locked(func() { old = count })
	locked(func() { count = old + 1 })
}

func Note() {
	isOpen := false
	if locked(func() { isOpen = notes != nil }); isOpen {
		locked(func() { *notes = append(*notes, 1) })
	}
}
";

const TESTS_SOURCE: &str = r#"package lab

import ("course/tally"; "math/rand"; "testing"; "time")

// On the real clock they run in turn, so that the machine's load decides nothing.
func both(one, other func()) {
	done := make(chan bool)
	go func() { one(); done <- true }()
	if time.Now().Sub(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)).Abs() > time.Second {
		<-done
		other()
		return
	}
	go func() { other(); done <- true }()
	<-done
	<-done
}

func check(t *testing.T, count int) {
	if count != 2 {
		t.Fatal("a count is lost")
	}
}

func TestCourseLoses(t *testing.T)   { both(Work, Work); check(t, tally.Count()) }
func TestCourseCrashes(t *testing.T) { both(tally.Note, tally.Close) }
func TestStudentLoses(t *testing.T)  { both(Add, Add); check(t, Count()) }
func TestStudentSulks(t *testing.T)  { check(t, Sulk(rand.Intn(4))) }

func TestEcho(t *testing.T) {
	there, back, done := make(chan int), make(chan int), make(chan bool)
	go func() {
		for {
			back <- <-there
		}
	}()
	go func() {
		for i := range 20000 {
			there <- i
			<-back
		}
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(time.Second):
		t.Fatal("too slow")
	}
}
"#;

const STUDENT_SOURCE: &str = "package lab

import \"course/tally\"

func Work()             { tally.Add() }
func Sulk(mood int) int { return min(mood, 1) + 1 }
";

fn dir_with_racy_course() -> TestDir {
    let dir = super::dir_with_go_course();
    for folder in ["course/lab", "course/tally", "ann/lab"] {
        std::fs::create_dir_all(dir.path(folder)).expect("made");
    }
    dir.write("course/go.mod", "module course\n\ngo 1.22\n");
    dir.write("course/lab/lab_test.go", TESTS_SOURCE);
    dir.write("course/tally/tally.go", &format!("package tally\n{RACY_TALLY_SOURCE}"));
    dir.write("ann/lab/tally.go", &format!("package lab\n{RACY_TALLY_SOURCE}"));
    dir.write("ann/lab/work.go", STUDENT_SOURCE);
    dir.write("grader.toml", "seed = 1\n[go]\ntests = 'course'\n");
    dir
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn flaky_test_is_rerun_on_the_real_clock_only_if_course_code_has_a_race() {
    let report = run_and_read_report(
        &dir_with_racy_course(),
        "-S ann/lab --count 60 --confirm course,student",
        FLAKY,
    );
    let tests = report["suites"][0]["tests"].as_array().expect("tests");
    let summarize = |test: &Value| {
        let failed = test["failed"].as_u64().expect("a number");
        ((1..30).contains(&failed), test["second_opinion"]["passed"].as_u64())
    };
    let expected = [(true, Some(3)), (true, Some(3)), (true, None), (true, None)];
    assert_eq!(tests.iter().map(summarize).collect::<Vec<_>>(), expected, "{report:#}");
    let notes = report["notes"].to_string();
    assert!(
        notes.contains(
            "interrupts goroutines inside the course's code: go/course-loses, go/course-crashes\""
        ),
        "{notes}"
    );
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn simulation_does_not_throttle_a_loop_with_a_fixed_amount_of_work() {
    let report =
        run_and_read_report(&dir_with_racy_course(), "-S ann/lab --count 2 --confirm echo", 0)
            .to_string();
    assert!(!report.contains("paused the clients"), "{report}");
}
