//! Tests jobs in which processes crash, are suspended, finish too late or do not belong to the job.

use std::fs;
use std::path::Path;

use rustix::process::{Signal, kill_process};

use crate::processes::{Process, attempt_folders, is_alive, job_folders, suspend_when, wait_for};
use crate::{TestDir, program_path};

/// Size in bytes of a book that is large enough to keep a map task busy for a while.
const LONG_BOOK_BYTES: usize = 1_000_000;

/// Runs the word count on `files` with the sequential runner, and returns the output lines.
fn sequential_output(dir: &TestDir, files: &str) -> Vec<String> {
    dir.mapreduce(&format!("sequential --app wc --output out {files}")).assert().success();
    dir.output_lines()
}

/// Writes the input of a job whose map phase takes so long that a test cannot miss it, even on a
/// busy machine. Returns the file names. The files are links to one book, so they need no space.
fn write_endless_input(dir: &TestDir) -> String {
    let book = dir.path(&dir.write_books(1, LONG_BOOK_BYTES));
    let names: Vec<String> = (0..2000).map(|number| format!("link-{number}.txt")).collect();
    for name in &names {
        fs::hard_link(&book, dir.path(name)).expect("a link to the book");
    }
    names.join(" ")
}

fn start_coordinator(dir: &TestDir, args: &str) -> Process {
    let coordinator = Process::start(dir, &format!("coordinator --output out {args}"));
    // The job folder appears after the coordinator has started to listen and has locked `out`.
    wait_for("a coordinator", || job_folders(&dir.path("out")).pop());
    coordinator
}

fn start_worker(dir: &TestDir) -> Process {
    Process::start(dir, "worker --app wc --output out")
}

fn create_named_pipe(path: &Path) {
    snapbox::cmd::Command::new("mkfifo").arg(path).assert().success();
}

/// Calls `stop_worker`, which must suspend a worker, while the first book is replaced by a named
/// pipe without a writer.
///
/// Opening the pipe blocks, so the worker cannot finish the job early. When the worker resumes, it
/// opens the restored book instead.
fn with_blocked_book<T>(dir: &TestDir, stop_worker: impl FnOnce() -> T) -> T {
    let book = dir.path("book-0.txt");
    let moved_book = dir.path("book-0.moved");
    fs::rename(&book, &moved_book).expect("the book is moved away");
    create_named_pipe(&book);
    let result = stop_worker();
    fs::rename(&moved_book, &book).expect("the book is restored");
    result
}

/// Starts a worker for a running coordinator, and suspends the worker in the middle of a task.
fn start_stopped_worker(dir: &TestDir) -> Process {
    with_blocked_book(dir, || {
        let worker = start_worker(dir);
        worker.stop_in_a_task(dir);
        worker
    })
}

const CLEAN_EXIT: (Option<i32>, String) = (Some(0), String::new());

#[test]
fn job_completes_after_a_worker_is_killed_during_a_task() {
    let dir = TestDir::new();
    let books = dir.write_books(2, LONG_BOOK_BYTES);
    let expected = sequential_output(&dir, &books);
    let coordinator = start_coordinator(&dir, &format!("--reissue-after 200ms {books}"));
    let victim = start_stopped_worker(&dir);
    victim.signal(Signal::KILL);
    assert_eq!(victim.wait_for_exit().0, None);
    assert_eq!(attempt_folders(&dir.path("out")).len(), 1, "what it leaves");

    let heir = start_worker(&dir);
    assert_eq!(coordinator.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(heir.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(dir.output_lines(), expected);
}

#[test]
fn worker_that_resumes_after_the_job_does_not_change_the_output() {
    let dir = TestDir::new();
    let books = dir.write_books(2, LONG_BOOK_BYTES);
    let expected = sequential_output(&dir, &books);
    let coordinator = start_coordinator(&dir, &format!("--reissue-after 200ms {books}"));
    let sleeper = start_stopped_worker(&dir);
    let other = start_worker(&dir);
    assert_eq!(coordinator.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(other.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(dir.output_lines(), expected);

    sleeper.signal(Signal::CONT);
    assert_eq!(sleeper.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(dir.output_lines(), expected);
}

#[test]
fn backup_task_starts_without_waiting_for_the_task_timeout() {
    let dir = TestDir::new();
    let books = dir.write_books(2, LONG_BOOK_BYTES);
    let expected = sequential_output(&dir, &books);
    let words = format!("--reissue-after 1h --backup-tasks {books}");
    let coordinator = start_coordinator(&dir, &words);
    let _sleeper = start_stopped_worker(&dir);
    let other = start_worker(&dir);
    assert_eq!(coordinator.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(other.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(dir.output_lines(), expected);
}

#[test]
fn worker_exits_cleanly_when_the_coordinator_is_killed() {
    let dir = TestDir::new();
    let books = dir.write_books(2, LONG_BOOK_BYTES);
    let expected = sequential_output(&dir, &books);
    let coordinator = start_coordinator(&dir, &books);
    let worker = start_stopped_worker(&dir);
    coordinator.signal(Signal::KILL);
    assert_eq!(coordinator.wait_for_exit().0, None);
    worker.signal(Signal::CONT);
    // The worker must notice that the coordinator is gone, and exit cleanly.
    assert_eq!(worker.wait_for_exit(), CLEAN_EXIT);

    let left = dir.job_files();
    assert!(left.contains(&"mr.sock".to_owned()), "{left:?}");
    dir.mapreduce(&format!("run --app wc --output out {books}")).assert().success();
    assert_eq!(dir.output_lines(), expected);
}

#[test]
fn second_coordinator_for_the_same_folder_is_rejected() {
    let dir = TestDir::new();
    let books = dir.write_books(2, 10_000);
    let expected = sequential_output(&dir, &books);
    let first = start_coordinator(&dir, &books);
    let message = "error: cannot create the socket `out/mr.sock`: another coordinator is already \
                   listening on this socket. Choose a different path for the socket\n";
    for command in ["coordinator", "run --app wc"] {
        let second = dir.mapreduce(&format!("{command} --output out {books}"));
        second.assert().code(1).stderr_eq(message);
    }
    let elsewhere = dir.mapreduce(&format!("coordinator --output out --socket other {books}"));
    elsewhere.assert().code(1).stderr_eq(
        "error: another job is running in the folder `out`. Wait until that job finishes, or \
         choose a different output folder\n",
    );

    assert_eq!(start_worker(&dir).wait_for_exit(), CLEAN_EXIT);
    assert_eq!(first.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(dir.output_lines(), expected);
}

#[test]
fn coordinator_rejects_a_worker_from_a_different_build() {
    let dir = TestDir::new();
    let books = dir.write_books(1, 10_000);
    let expected = sequential_output(&dir, &books);
    let coordinator = start_coordinator(&dir, &books);
    // Copy the binary in a subprocess, because a file that is open for writing cannot be executed.
    // If this process opened the file, processes that other tests spawn would briefly inherit the
    // descriptor.
    let copied = snapbox::cmd::Command::new("sh")
        .args(["-c", "cp \"$0\" \"$1\" && printf x >> \"$1\""])
        .args([program_path(), &dir.path("mapreduce")]);
    copied.assert().success();
    let refused = snapbox::cmd::Command::new(dir.path("mapreduce"))
        .current_dir(dir.path(""))
        .args(["worker", "--app", "wc", "--output", "out"]);
    refused.assert().code(1).stderr_eq(
        "error: the coordinator at `out/mr.sock` refused this worker: the worker and the \
         coordinator are different builds. Start both from the same executable\n",
    );

    assert_eq!(start_worker(&dir).wait_for_exit(), CLEAN_EXIT);
    assert_eq!(coordinator.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(dir.output_lines(), expected);
}

#[test]
fn ctrl_c_stops_all_workers_and_removes_the_job_files() {
    for (signal, code) in [(Signal::INT, 130), (Signal::TERM, 143)] {
        let dir = TestDir::new();
        let books = write_endless_input(&dir);
        let run = Process::start(&dir, &format!("run --app wc --workers 2 --output out {books}"));
        let workers = run.stop_workers_in_a_task(2, &dir);
        run.signal(signal);
        assert_eq!(run.wait_for_exit(), (Some(code), "error: interrupted\n".to_owned()));
        assert!(!workers.into_iter().any(is_alive));
        assert_eq!(dir.job_files(), [""; 0]);
    }
}

#[test]
fn ctrl_c_stops_a_sequential_job_and_removes_the_job_files() {
    let dir = TestDir::new();
    let books = write_endless_input(&dir);
    let run = Process::start(&dir, &format!("sequential --app wc --output out {books}"));
    // Suspend the runner before it starts the reduce phase.
    let is_mapping = || {
        let attempts = attempt_folders(&dir.path("out"));
        attempts.len() == 1 && !attempts[0].join("mr-out-0").exists()
    };
    suspend_when(|| vec![run.pid()], is_mapping);
    run.signal(Signal::INT);
    run.signal(Signal::CONT);
    assert_eq!(run.wait_for_exit(), (Some(130), "error: interrupted\n".to_owned()));
    assert_eq!(dir.job_files(), [""; 0]);
}

#[test]
fn run_command_replaces_a_killed_worker() {
    let dir = TestDir::new();
    let books = dir.write_books(2, LONG_BOOK_BYTES);
    let expected = sequential_output(&dir, &books);
    let words = format!("run --app wc --workers 1 --reissue-after 200ms --output out {books}");
    // The book must be blocked after the coordinator has checked it, but before the worker starts.
    // Between these steps, the coordinator creates its socket and opens the lock file. Opening a
    // named pipe pauses the coordinator there, until this test opens the other end.
    let lock_file = dir.path("out/mr-job.lock");
    create_named_pipe(&lock_file);
    let run = Process::start(&dir, &words);
    wait_for("a socket", || dir.path("out/mr.sock").exists().then_some(()));
    let workers = with_blocked_book(&dir, || {
        fs::File::open(&lock_file).expect("the coordinator opens the lock file");
        run.stop_workers_in_a_task(1, &dir)
    });
    kill_process(workers[0], Signal::KILL).expect("it runs");
    assert_eq!(run.wait_for_exit(), CLEAN_EXIT);
    assert_eq!(dir.output_lines(), expected);
}

#[test]
fn job_fails_if_workers_keep_crashing() {
    let dir = TestDir::new();
    dir.write("one.txt", "a");
    // With a file size limit of 0, a worker is killed as soon as it writes to a file. The parent
    // process writes no file, so it survives.
    let script = format!(
        "ulimit -c 0; ulimit -f 0; exec '{}' run --app wc --workers 2 --reissue-after 10ms \
         --output out one.txt",
        program_path().display()
    );
    let shell = snapbox::cmd::Command::new("sh").current_dir(dir.path("")).args(["-c", &script]);
    let message = "error: the worker processes keep exiting, and the job makes no progress. The \
                   last worker's result was `signal: 25 (SIGXFSZ)`\n";
    shell.assert().code(1).stderr_eq(message);
    assert_eq!(dir.job_files(), [""; 0]);
}
