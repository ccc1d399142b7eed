//! Tests when a coordinator may listen on a socket, and which workers may connect to it.

use std::fs;
use std::io::{Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::Arc;

use contracts::mapreduce::apps::WordCount;
use contracts::mapreduce::{Coordinator as _, Workplace};
use mapreduce::{Coordinator, Ended, WorkerOptions};

use crate::gates::{GatedWordCount, gate};
use crate::{TestDir, wait_for_job};

/// Tries to create a coordinator in `dir`, expects that to fail, and returns the error message.
fn coordinator_error(dir: &TestDir) -> String {
    let file = dir.write("one.txt", "a");
    Coordinator::make(dir.job(vec![file])).expect_err("refused").to_string()
}

#[test]
fn second_coordinator_on_the_same_socket_is_rejected() {
    let dir = TestDir::new();
    let file = dir.write("one.txt", "a");
    let first = Coordinator::make(dir.job(vec![file])).expect("a coordinator");
    let message = coordinator_error(&dir);
    let socket = dir.socket_path();
    assert_eq!(
        message,
        format!(
            "cannot create the socket `{}`: another coordinator is already listening on this \
             socket. Choose a different path for the socket",
            socket.display()
        )
    );

    assert_eq!(dir.spawn_worker(Arc::new(WordCount)).join().expect("no panic"), Ok(()));
    wait_for_job(&first).expect("done");
    assert_eq!(dir.output_lines(), ["a 1"]);
    // Once the job is done, a new coordinator can use the socket immediately.
    let file = dir.write("one.txt", "b");
    drop(Coordinator::make(dir.job(vec![file])).expect("a coordinator"));
}

#[test]
fn coordinator_replaces_a_stale_socket_file() {
    let dir = TestDir::new();
    drop(UnixListener::bind(dir.socket_path()).expect("a socket"));
    assert!(dir.socket_path().exists());
    let file = dir.write("one.txt", "a");
    let coordinator = Coordinator::make(dir.job(vec![file])).expect("a coordinator");
    assert_eq!(dir.spawn_worker(Arc::new(WordCount)).join().expect("no panic"), Ok(()));
    wait_for_job(&coordinator).expect("done");
    assert_eq!(dir.job_files(), ["mr-out-0"]);
}

#[test]
fn coordinator_does_not_replace_the_socket_or_file_of_another_program() {
    let dir = TestDir::new();
    let socket = dir.socket_path();
    let other = UnixListener::bind(&socket).expect("a socket");
    let message = coordinator_error(&dir);
    assert_eq!(
        message,
        format!(
            "cannot create the socket `{}`: another program is already listening on this socket. \
             Choose a different path for the socket",
            socket.display()
        )
    );
    drop(other);
    fs::remove_file(&socket).expect("removed");

    fs::write(&socket, "mine").expect("written");
    let message = coordinator_error(&dir);
    assert_eq!(
        message,
        format!(
            "cannot create the socket `{}`: a file with this path already exists and is not a \
             socket. Choose a different path for the socket",
            socket.display()
        )
    );
    assert_eq!(fs::read_to_string(&socket).expect("a file"), "mine");
}

#[test]
fn coordinator_rejects_a_client_that_is_not_a_worker() {
    let dir = TestDir::new();
    let file = dir.write("one.txt", "a");
    let coordinator = Coordinator::make(dir.job(vec![file])).expect("a coordinator");
    let mut browser = UnixStream::connect(dir.socket_path()).expect("a connection");
    browser.write_all(b"GET / HTTP/1.1\r\n\r\n").expect("sent");
    let mut reply = Vec::new();
    // Ignore the read error. The coordinator closes the connection with unread data, which causes a
    // connection reset.
    let _ = browser.read_to_end(&mut reply);
    assert!(
        String::from_utf8_lossy(&reply)
            .contains("the connecting program is not a MapReduce worker"),
        "{reply:?}"
    );
    // Other clients send nothing, or disconnect in the middle of a message.
    let _silent = UnixStream::connect(dir.socket_path()).expect("a connection");
    let mut hasty = UnixStream::connect(dir.socket_path()).expect("a connection");
    hasty.write_all(&[9, 0]).expect("sent");
    drop(hasty);

    assert_eq!(dir.spawn_worker(Arc::new(WordCount)).join().expect("no panic"), Ok(()));
    wait_for_job(&coordinator).expect("done");
    assert_eq!(dir.output_lines(), ["a 1"]);
}

#[test]
fn worker_rejects_a_server_that_is_not_a_coordinator() {
    let dir = TestDir::new();
    let other = UnixListener::bind(dir.socket_path()).expect("a socket");
    let worker = dir.spawn_worker(Arc::new(WordCount));
    let (mut connection, _) = other.accept().expect("a worker");
    connection.write_all(b"220 mail.example.org ESMTP\r\n").expect("sent");
    let message = worker.join().expect("no panic").expect_err("an error");
    let socket = dir.socket_path();
    let expected =
        format!("the handshake with the program at the socket `{}` failed: ", socket.display());
    assert!(message.starts_with(&expected), "{message}");
}

#[test]
fn worker_returns_without_error_if_there_is_no_coordinator() {
    let dir = TestDir::new();
    let workplace = Workplace { folder: dir.shared_folder(), socket: dir.socket_path() };
    let work = |workplace| mapreduce::work(&WordCount, workplace, &WorkerOptions::default());
    assert_eq!(work(&workplace).expect("no error"), Ended::NeverReached);
    assert_eq!(dir.spawn_worker(Arc::new(WordCount)).join().expect("no panic"), Ok(()));
    // A coordinator that disconnects before its greeting is not an error for the worker either.
    let listener = UnixListener::bind(dir.socket_path()).expect("a socket");
    let hasty = std::thread::spawn(move || drop(listener.accept()));
    assert_eq!(work(&workplace).expect("no error"), Ended::CoordinatorGone);
    hasty.join().expect("no panic");
}

#[test]
fn coordinator_rejects_a_worker_that_uses_a_different_folder() {
    let dir = TestDir::new();
    let file = dir.write("one.txt", "a");
    let _coordinator = Coordinator::make(dir.job(vec![file])).expect("a coordinator");
    let folder = tempfile::tempdir().expect("a folder");
    let workplace = Workplace { folder: folder.path().to_owned(), socket: dir.socket_path() };
    let result = mapreduce::work(&WordCount, &workplace, &WorkerOptions::default());
    let message = result.expect_err("refused").to_string();
    let shared = dir.shared_folder();
    let expected =
        format!("the worker does not use the coordinator's folder `{}`", shared.display());
    assert!(message.contains(&expected), "{message}");
}

#[test]
fn coordinator_rejects_a_worker_that_runs_a_different_application() {
    let dir = TestDir::new();
    let file = dir.write("one.txt", "a");
    let coordinator = Coordinator::make(dir.job(vec![file])).expect("a coordinator");
    let workplace = Workplace { folder: dir.shared_folder(), socket: dir.socket_path() };
    let work = |app: &GatedWordCount, name: &str| {
        let options = WorkerOptions { application: name.to_owned(), ..Default::default() };
        mapreduce::work(app, &workplace, &options)
    };
    let (map, first) = gate();
    let app = GatedWordCount::new(Some(map), None);
    std::thread::scope(|scope| {
        let worker = scope.spawn(|| work(&app, "wc"));
        first.arrived.recv().expect("the map begins");
        let message = work(&app, "indexer").expect_err("refused").to_string();
        assert!(
            message.ends_with(
                "the worker runs the application `indexer`, but the other workers of this job run \
                 `wc`"
            ),
            "{message}"
        );
        first.release.send(()).expect("it waits");
        assert_eq!(worker.join().expect("no panic").expect("no error"), Ended::JobOver);
    });
    wait_for_job(&coordinator).expect("done");
    assert_eq!(dir.output_lines(), ["a 1"]);
}
