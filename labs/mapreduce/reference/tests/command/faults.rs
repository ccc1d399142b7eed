//! Processes that die, stand still, come too late or do not belong.

use std::fs;

use rustix::process::{Signal, kill_process};

use crate::processes::{Process, attempts, runs, stop, wait_for};
use crate::{TestDir, program};

/// Bytes of a book over which a map takes a while.
const LONG_BOOK: usize = 1_000_000;

/// The output of the sequential runner for a word count.
fn expected(dir: &TestDir, files: &str) -> Vec<String> {
    dir.mapreduce(&format!("sequential --app wc --output out {files}")).assert().success();
    dir.output()
}

fn start_coordinator(dir: &TestDir, words: &str) -> Process {
    let coordinator = Process::start(dir, &format!("coordinator --output out {words}"));
    wait_for("a coordinator", || dir.path("out/mr.sock").exists().then_some(()));
    coordinator
}

fn start_worker(dir: &TestDir) -> Process {
    Process::start(dir, "worker --app wc --output out")
}

/// Starts a worker for a running coordinator, and stops the worker in the middle of a task.
///
/// Until then the first book is a named pipe without a writer. Opening it blocks, so the worker
/// cannot finish the job early. When the worker continues, it opens the restored book instead.
fn start_stopped_worker(dir: &TestDir) -> Process {
    let book = dir.path("book-0.txt");
    let moved_book = dir.path("book-0.moved");
    fs::rename(&book, &moved_book).expect("the book is moved away");
    snapbox::cmd::Command::new("mkfifo").arg(&book).assert().success();
    let worker = start_worker(dir);
    worker.stop_in_a_task(dir);
    fs::rename(&moved_book, &book).expect("the book is restored");
    worker
}

const WELL: (Option<i32>, String) = (Some(0), String::new());

#[test]
fn a_worker_that_dies_in_a_task() {
    let dir = TestDir::new();
    let books = dir.books(2, LONG_BOOK);
    let expected = expected(&dir, &books);
    let coordinator = start_coordinator(&dir, &format!("--reissue-after 200ms {books}"));
    let victim = start_stopped_worker(&dir);
    victim.signal(Signal::KILL);
    assert_eq!(victim.end().0, None);
    assert_eq!(attempts(&dir.path("out")).len(), 1, "what it leaves");

    let heir = start_worker(&dir);
    assert_eq!(coordinator.end(), WELL);
    assert_eq!(heir.end(), WELL);
    assert_eq!(dir.output(), expected);
}

#[test]
fn a_worker_that_wakes_up_after_the_job() {
    let dir = TestDir::new();
    let books = dir.books(2, LONG_BOOK);
    let expected = expected(&dir, &books);
    let coordinator = start_coordinator(&dir, &format!("--reissue-after 200ms {books}"));
    let sleeper = start_stopped_worker(&dir);
    let other = start_worker(&dir);
    assert_eq!(coordinator.end(), WELL);
    assert_eq!(other.end(), WELL);
    assert_eq!(dir.output(), expected);

    sleeper.signal(Signal::CONT);
    assert_eq!(sleeper.end(), WELL);
    assert_eq!(dir.output(), expected);
}

#[test]
fn a_backup_task_does_not_wait_for_the_time_to_be_over() {
    let dir = TestDir::new();
    let books = dir.books(2, LONG_BOOK);
    let expected = expected(&dir, &books);
    let words = format!("--reissue-after 1h --backup-tasks {books}");
    let coordinator = start_coordinator(&dir, &words);
    let _sleeper = start_stopped_worker(&dir);
    let other = start_worker(&dir);
    assert_eq!(coordinator.end(), WELL);
    assert_eq!(other.end(), WELL);
    assert_eq!(dir.output(), expected);
}

#[test]
fn a_coordinator_that_dies() {
    let dir = TestDir::new();
    let books = dir.books(2, LONG_BOOK);
    let expected = expected(&dir, &books);
    let coordinator = start_coordinator(&dir, &books);
    let worker = start_stopped_worker(&dir);
    coordinator.signal(Signal::KILL);
    assert_eq!(coordinator.end().0, None);
    worker.signal(Signal::CONT);
    // It notices that it is alone.
    assert_eq!(worker.end(), WELL);

    let left = dir.files();
    assert!(left.contains(&"mr.sock".to_owned()), "{left:?}");
    dir.mapreduce(&format!("run --app wc --output out {books}")).assert().success();
    assert_eq!(dir.output(), expected);
}

#[test]
fn a_second_coordinator() {
    let dir = TestDir::new();
    let books = dir.books(2, 10_000);
    let expected = expected(&dir, &books);
    let first = start_coordinator(&dir, &books);
    let why = "error: another coordinator listens at the socket `out/mr.sock`\n";
    for command in ["coordinator", "run --app wc"] {
        let second = dir.mapreduce(&format!("{command} --output out {books}"));
        second.assert().code(1).stderr_eq(why);
    }
    let elsewhere = dir.mapreduce(&format!("coordinator --output out --socket other {books}"));
    elsewhere.assert().code(1).stderr_eq("error: another job is running in the folder `out`\n");

    assert_eq!(start_worker(&dir).end(), WELL);
    assert_eq!(first.end(), WELL);
    assert_eq!(dir.output(), expected);
}

#[test]
fn a_worker_of_another_build() {
    let dir = TestDir::new();
    let books = dir.books(1, 10_000);
    let expected = expected(&dir, &books);
    let coordinator = start_coordinator(&dir, &books);
    // Not by this process: what it has open for writing, nobody can execute, and each process that
    // another test starts has it open, too, for a moment.
    let copied = snapbox::cmd::Command::new("sh")
        .args(["-c", "cp \"$0\" \"$1\" && printf x >> \"$1\""])
        .args([program(), &dir.path("mapreduce")]);
    copied.assert().success();
    let refused = snapbox::cmd::Command::new(dir.path("mapreduce"))
        .current_dir(dir.path(""))
        .args(["worker", "--app", "wc", "--output", "out"]);
    refused.assert().code(1).stderr_eq(
        "error: the coordinator at `out/mr.sock` refused this worker: it is of another build than \
         the coordinator\n",
    );

    assert_eq!(start_worker(&dir).end(), WELL);
    assert_eq!(coordinator.end(), WELL);
    assert_eq!(dir.output(), expected);
}

#[test]
fn ctrl_c_ends_a_job_and_leaves_nothing() {
    for (signal, code) in [(Signal::INT, 130), (Signal::TERM, 143)] {
        let dir = TestDir::new();
        let books = dir.books(1, LONG_BOOK);
        let run = Process::start(&dir, &format!("run --app wc --workers 2 --output out {books}"));
        let workers = run.stop_workers_in_a_task(2, &dir);
        run.signal(signal);
        assert_eq!(run.end(), (Some(code), "error: interrupted\n".to_owned()));
        assert!(!workers.into_iter().any(runs));
        assert_eq!(dir.files(), [""; 0]);
    }
}

#[test]
fn ctrl_c_ends_the_sequential_runner_and_leaves_nothing() {
    let dir = TestDir::new();
    let books = dir.books(2, LONG_BOOK);
    let run = Process::start(&dir, &format!("sequential --app wc --output out {books}"));
    // Where it has not yet begun to reduce.
    let maps = || {
        let attempts = attempts(&dir.path("out"));
        attempts.len() == 1 && !attempts[0].join("mr-out-0").exists()
    };
    stop(|| vec![run.pid()], maps);
    run.signal(Signal::INT);
    run.signal(Signal::CONT);
    assert_eq!(run.end(), (Some(130), "error: interrupted\n".to_owned()));
    assert_eq!(dir.files(), [""; 0]);
}

#[test]
fn a_worker_of_a_run_is_replaced() {
    let dir = TestDir::new();
    let books = dir.books(2, LONG_BOOK);
    let expected = expected(&dir, &books);
    let words = format!("run --app wc --workers 1 --reissue-after 200ms --output out {books}");
    let run = Process::start(&dir, &words);
    let workers = run.stop_workers_in_a_task(1, &dir);
    kill_process(workers[0], Signal::KILL).expect("it runs");
    assert_eq!(run.end(), WELL);
    assert_eq!(dir.output(), expected);
}

#[test]
fn workers_that_keep_dying_fail_the_job() {
    let dir = TestDir::new();
    dir.write("one.txt", "a");
    // A process that writes to a file dies of it. The one that leads writes to none.
    let script = format!(
        "ulimit -c 0; ulimit -f 0; exec '{}' run --app wc --workers 2 --reissue-after 10ms \
         --output out one.txt",
        program().display()
    );
    let shell = snapbox::cmd::Command::new("sh").current_dir(dir.path("")).args(["-c", &script]);
    let why = "error: the workers keep dying: signal: 25 (SIGXFSZ)\n";
    shell.assert().code(1).stderr_eq(why);
    assert_eq!(dir.files(), [""; 0]);
}
