//! Tests that the pacing of busy clients hides no bug, is reported, and can be turned off.

use super::*;

/// A register that loses a write if the write arrives during `Copy`. `WAIT` and `CALL` select how
/// the test's goroutine gets to that moment.
const REGISTER_SOURCE: &str = r#"package register

import (
	"sync"
	"time"
)

var mu sync.Mutex
var value int

// call stands for an RPC that takes some work.
func call(work func()) {
	done := make(chan []byte)
	go func() {
		mu.Lock()
		work()
		mu.Unlock()
		done <- make([]byte, 100_000)
	}()
	<-done
}

func Increment() { call(func() { value++ }) }

func Read() (result int) {
	call(func() { result = value })
	return result
}

func Copy() {
	WAIT
	old := Read()
	call(func() {})
	call(func() { value = old })
}

func CopyInBackground() {
	var copies sync.WaitGroup
	copies.Add(1)
	go func() {
		Copy()
		copies.Done()
	}()
	copies.Wait()
}
"#;

const TEST_SOURCE: &str = r#"package register

import (
	"log"
	"sync/atomic"
	"testing"
	"time"
)

func TestCopy(t *testing.T) {
	var isOver atomic.Bool
	writes := make(chan int)
	go func() {
		time.Sleep(time.Second)
		isOver.Store(true)
	}()
	go func() {
		count := 0
		for !isOver.Load() {
			Increment()
			count++
		}
		writes <- count
	}()
	CALL
	if count := <-writes; count != Read() {
		log.Fatal("a write was lost")
	}
}
"#;

fn dir_with_register(wait: &str, call: &str) -> TestDir {
    let dir = dir_with_go_course();
    dir.write("register/go.mod", "module register\n\ngo 1.22\n");
    dir.write("register/register.go", &REGISTER_SOURCE.replace("WAIT", wait));
    dir.write("register/register_test.go", &TEST_SOURCE.replace("CALL", call));
    dir
}

const SLEEP: &str = "time.Sleep(370 * time.Millisecond)";

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn paced_client_hits_a_short_operation_of_the_test_in_most_runs() {
    let timer = "<-time.After(370 * time.Millisecond)";
    for (wait, call) in [(SLEEP, "Copy()"), (timer, "Copy()"), (SLEEP, "CopyInBackground()")] {
        let dir = dir_with_register(wait, call);
        grader(&dir, "run -S register --count 10 --seed 1 --json report.json").assert().failure();
        let test = &read_json(&dir.path("report.json"))["suites"][0]["tests"][0];
        assert_eq!(test["paced_runs"], 10, "{wait}, {call}");
        assert!(test["failed"].as_u64() > Some(5), "{wait}, {call}: {} failed", test["failed"]);
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn report_mentions_pacing_unless_the_setting_turns_pacing_off() {
    let dir = dir_with_register(SLEEP, "");
    let mentions_pacing = || {
        let result = grader(&dir, "run -S register --seed 1").assert().success();
        String::from_utf8_lossy(&result.get_output().stdout).contains("busy clients were paced")
    };
    assert!(mentions_pacing());
    dir.write("grader.toml", "[go]\npacing = false\n");
    assert!(!mentions_pacing());
}

/// The test has no client. It only polls, while another goroutine keeps the run from being idle.
const POLLING_TEST_SOURCE: &str = r#"package register

import (
	"testing"
	"time"
)

func TestPoll(t *testing.T) {
	go Serve()
	for start := time.Now(); time.Since(start) < 200*time.Millisecond; {
		time.Sleep(2 * time.Millisecond)
	}
}
"#;

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn test_that_polls_a_busy_server_is_not_paced() {
    let dir = dir_with_register(SLEEP, "");
    dir.write("register/server.go", "package register\n\nfunc Serve() { for { value++ } }\n");
    dir.write("register/register_test.go", POLLING_TEST_SOURCE);
    let result = grader(&dir, "run -S register --seed 1").assert().success();
    let stdout = String::from_utf8_lossy(&result.get_output().stdout);
    assert!(!stdout.contains("busy clients were paced"), "{stdout}");
}
