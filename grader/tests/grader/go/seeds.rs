//! Tests Go's seeded simulated clock, which is specific to the Go version. The tests check which
//! programs the clock can judge, and that runs are reproducible.

use needs::needs;

use super::{
    TESTS_FAILED, UNDETERMINED, dir_with_go_course, edit_raft_file, first_failure, grader,
    run_and_read_report,
};
use crate::TestDir;

/// Adds the Go test `Test<name>` with the given `body` to the Raft package. `imports` is a
/// space-separated list of packages.
fn add_test(dir: &TestDir, name: &str, imports: &str, body: &str) {
    let imports = format!("testing {imports}");
    let imports: Vec<String> = imports.split_whitespace().map(|name| format!("{name:?}")).collect();
    let imports = imports.join("; ");
    let text =
        format!("package raft\nimport ({imports})\nfunc Test{name}(t *testing.T) {{\n{body}\n}}\n");
    dir.write(&format!("lab/raft/{name}_test.go"), &text);
}

const WAITS_FOR_TIMED_UNLOCK: &str = "
    var mu sync.Mutex
    mu.Lock()
    time.AfterFunc(time.Minute, mu.Unlock)
    mu.Lock()";

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn simulated_clock_advances_while_goroutines_block_or_poll() {
    let dir = dir_with_go_course();
    add_test(&dir, "Lock", "sync time", WAITS_FOR_TIMED_UNLOCK);
    dir.write("lab/raft/global.go", "package raft\n\nvar global = make(chan int)\n");
    let global = "go func() { time.Sleep(time.Minute); global <- 1 }(); <-global";
    add_test(&dir, "Global", "time", global);
    let look = "for begun := time.Now(); time.Since(begun) < 10*time.Millisecond; {}";
    add_test(&dir, "Look", "time", look);
    let yielding = look.replace("{}", "{ runtime.Gosched() }");
    add_test(&dir, "Yield", "runtime time", &yielding);
    // The two subtests would exceed the time limit if they did not run in parallel.
    let parts = "for _, part := range []string{`a`, `b`} {
        t.Run(part, func(t *testing.T) { t.Parallel(); time.Sleep(70 * time.Second) })
    }";
    add_test(&dir, "Parts", "time", parts);
    let report = run_and_read_report(&dir, "go", 0);
    assert_eq!(report["totals"]["pass"], 5, "{report:#}");
}

/// Synctest cannot advance its clock while a goroutine waits for a mutex, so the timer that unlocks
/// the mutex never fires. The same Go test passes on the real clock.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_falls_back_to_the_real_clock_if_synctest_cannot_advance_time() {
    let dir = dir_with_go_course();
    dir.write("grader.toml", "[go]\nclock = \"synctest\"\n");
    add_test(&dir, "Lock", "sync time", &WAITS_FOR_TIMED_UNLOCK.replace("Minute", "Millisecond"));
    add_test(&dir, "Year", "time", "if time.Now().UTC().Year() != 2027 { t.Fatal(time.Now()) }");
    let report = run_and_read_report(&dir, "go --count 2", UNDETERMINED);
    let test = &report["suites"][0]["tests"][0];
    assert_eq!((&test["replaced_runs"], &test["warnings"][0]["runs"]), (&2.into(), &2.into()));
    let message = "this run cannot be graded on the simulated clock: a goroutine waits for a \
                   mutex, or for a channel created before the test started. The run was therefore \
                   repeated on the real clock";
    assert_eq!(test["warnings"][0]["message"], message, "{test:#}");
    // With an explicit `--clock sim`, `grader` does not fall back to the real clock.
    let words = "replay --test go/lock --seed 1 --clock sim";
    let replayed = grader(&dir, words).assert().code(UNDETERMINED);
    let stderr = String::from_utf8_lossy(&replayed.get_output().stderr).into_owned();
    assert!(stderr.contains("To get a result, repeat the command with `--clock real`"), "{stderr}");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn hanging_test_is_reported_as_a_timeout_or_a_deadlock() {
    let faults = [
        (
            "time",
            "for { time.Sleep(time.Second) }",
            "time-limit",
            "the test did not finish within 1 s on the simulated clock",
        ),
        ("", "select {}", "deadlock", "all goroutines are blocked forever"),
        (
            "net",
            "one, _ := net.Listen(`unix`, t.TempDir()+`/socket`); one.Accept()",
            "time-limit",
            "the test did not finish within 1 s on the real clock",
        ),
    ];
    for (imports, body, kind, message) in faults {
        let dir = dir_with_go_course();
        add_test(&dir, "Fault", imports, body);
        let failure = first_failure(&run_and_read_report(&dir, "go --time-limit 1", TESTS_FAILED));
        assert_eq!((&failure["kind"], &failure["message"]), (&kind.into(), &message.into()));
    }
}

/// The simulation runs one goroutine at a time, but it can preempt a goroutine in the middle of a
/// map write.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn simulation_detects_concurrent_map_writes() {
    let dir = dir_with_go_course();
    let writers = "
    all, done := map[int][]byte{}, make(chan bool)
    for writer := 0; writer < 2; writer++ {
        go func() { for i := 0; i < 50_000; i++ { all[i] = make([]byte, 50) }; done <- true }()
    }
    <-done; <-done";
    add_test(&dir, "Writers", "", writers);
    let failure = first_failure(&run_and_read_report(&dir, "go --seed 1", TESTS_FAILED));
    let message = failure["message"].as_str().expect("a message");
    assert!(message.starts_with("concurrent map writes, in "), "{failure:#}");
}

/// The deadlock occurs only if the scheduler can switch goroutines between two `Lock` calls.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn simulation_detects_a_deadlock_from_inconsistent_lock_order() {
    let dir = dir_with_go_course();
    let movers = "
    var a, b sync.Mutex
    done := make(chan bool)
    move := func(from, to *sync.Mutex) {
        for i := 0; i < 1000; i++ { from.Lock(); to.Lock(); to.Unlock(); from.Unlock() }
        done <- true
    }
    go move(&a, &b)
    go move(&b, &a)
    <-done; <-done";
    add_test(&dir, "Movers", "sync", movers);
    let failure = first_failure(&run_and_read_report(&dir, "go --seed 1", TESTS_FAILED));
    assert_eq!(failure["message"], "all goroutines are blocked forever", "{failure:#}");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn simulation_supports_time_based_random_numbers_and_log_files() {
    let dir = dir_with_go_course();
    let random = "
    seen := map[int64]bool{}
    for i := 0; i < 100; i++ { seen[time.Now().UnixNano()] = true }
    if len(seen) < 100 { t.Fatal(`the time makes no good random numbers`) }";
    add_test(&dir, "Random", "time", random);
    let log = "if _, err := os.Create(`raft.log`); err != nil { t.Fatal(err) }";
    add_test(&dir, "Log", "os", log);
    assert_eq!(run_and_read_report(&dir, "go", 0)["totals"]["pass"], 2);
}

/// Sampling for these profiles would draw from the seed at moments that depend on the machine.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn mutex_and_block_profiles_are_recorded_only_on_the_real_clock() {
    let dir = dir_with_go_course();
    let mutex = "
    runtime.SetMutexProfileFraction(5)
    if runtime.SetMutexProfileFraction(-1) != 0 { t.Fatal(`the profile is on`) }";
    add_test(&dir, "Mutex", "runtime", mutex);
    let block = "
    runtime.SetBlockProfileRate(1)
    <-time.After(50 * time.Millisecond)
    if count, _ := runtime.BlockProfile(nil); count != 0 { t.Fatal(`the profile is on`) }";
    add_test(&dir, "Block", "runtime time", block);
    assert_eq!(run_and_read_report(&dir, "go", 0)["totals"]["pass"], 2);
    assert_eq!(run_and_read_report(&dir, "go --clock real", TESTS_FAILED)["totals"]["fail"], 2);
}

/// Runs `grader replay` for the first failure in `report.json`, and returns the last line of
/// stdout.
fn replay_last_line(dir: &TestDir) -> String {
    let assert = grader(dir, "replay report.json").assert().success();
    let stdout = String::from_utf8_lossy(&assert.get_output().stdout).into_owned();
    stdout.lines().last().unwrap_or_default().to_owned()
}

/// The seed determines random numbers, map order, `select`, goroutine scheduling and garbage
/// collection.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn replay_reproduces_a_random_failure_with_the_same_trace_hash() {
    let dir = dir_with_go_course();
    let collector = "func init() { debug.SetGCPercent(20) }\n\n// elect";
    let changes = [
        ["package raft", "package raft; import (\"math/rand\"; \"runtime/debug\")"],
        ["// elect", collector],
        ["rf.role = leader", "if rand.Intn(20) == 0 { panic(`no`) }; rf.role = leader"],
    ];
    edit_raft_file(&dir, "election.go", &changes);
    run_and_read_report(&dir, "re-election --count 60 --seed 1", super::FLAKY);
    let same =
        "reproduced: the run failed in the same way as in the report, and has the same trace hash";
    assert_eq!(replay_last_line(&dir), same);
}

/// The test edits the date in the report, to imitate a report from a `grader` version whose
/// simulated clock started on another day.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn replay_uses_the_simulated_date_of_the_original_run() {
    let dir = dir_with_go_course();
    add_test(&dir, "Date", "time", "t.Fatal(time.Now().UTC().Format(time.DateTime))");
    let report = run_and_read_report(&dir, "go", TESTS_FAILED);
    assert_eq!(first_failure(&report)["message"], "2027-01-01 00:00:00");
    let other = report.to_string().replace("--date 2027-01-01", "--date 2031-05-06");
    dir.write("report.json", &other);
    let output = grader(&dir, "replay report.json").output().expect("it starts");
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(stdout.contains("2031-05-06 00:00:00"), "{stdout}");
    grader(&dir, "replay report.json --date 1970-01-01").assert().code(super::USAGE);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn replay_reports_a_different_trace_hash_for_a_nondeterministic_run() {
    let dir = dir_with_go_course();
    let body = "
    var now syscall.Timeval
    syscall.Gettimeofday(&now)
    time.Sleep(time.Duration(now.Usec) * time.Microsecond)
    t.Fatal(`no`)";
    add_test(&dir, "Fault", "syscall time", body);
    run_and_read_report(&dir, "go", TESTS_FAILED);
    let last_line = replay_last_line(&dir);
    let end = "the Go version, the toolkit or the submission has changed since the original run, \
               or the run depends on the machine";
    assert!(
        last_line.contains("However, the report has a different trace hash")
            && last_line.ends_with(end),
        "{last_line}"
    );
}
