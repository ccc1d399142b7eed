//! Tests tasks that two workers run at the same time, and workers that finish too late.

use std::path::PathBuf;
use std::time::Duration;

use contracts::mapreduce::Coordinator as _;
use mapreduce::{Coordinator, Options};

use crate::gates::{GatedWordCount, gate};
use crate::{TestDir, wait_for_job};

fn write_inputs(dir: &TestDir) -> Vec<PathBuf> {
    vec![dir.write("one.txt", "a b a"), dir.write("two.txt", "b c")]
}

const EXPECTED_COUNTS: [&str; 3] = ["a 2", "b 2", "c 1"];

#[test]
fn output_stays_correct_when_a_duplicate_task_finishes_late() {
    let dir = TestDir::new();
    let ((map, slow_map), (reduce, slow_reduce)) = (gate(), gate());
    let app = GatedWordCount::new(Some(map), Some(reduce));
    let mut job = dir.job(write_inputs(&dir));
    job.reissue_after = Duration::from_millis(50);
    let coordinator = Coordinator::make(job).expect("a coordinator");

    let slow = dir.spawn_worker(app.clone());
    slow_map.arrived.recv().expect("the first map begins");
    let quick = dir.spawn_worker(app);
    // When the reduce task starts, the second worker has finished both map tasks. The first worker
    // is still paused in one of those tasks.
    slow_reduce.arrived.recv().expect("the reduce begins");
    assert_eq!(coordinator.progress().maps_done, 2);
    slow_map.release.send(()).expect("it waits");
    // The first worker also reports its map task as done, and requests more work. It gets the
    // overdue reduce task and finishes the job.
    wait_for_job(&coordinator).expect("done");
    slow_reduce.release.send(()).expect("it waits");

    assert_eq!(slow.join().expect("no panic"), Ok(()));
    assert_eq!(quick.join().expect("no panic"), Ok(()));
    assert_eq!(dir.output_lines(), EXPECTED_COUNTS);
    assert_eq!(dir.job_files(), ["mr-out-0"]);
}

#[test]
fn idle_worker_does_not_repeat_a_slow_task_before_the_timeout() {
    let dir = TestDir::new();
    let (map, slow_map) = gate();
    let app = GatedWordCount::new(Some(map), None);
    let coordinator = Coordinator::make(dir.job(write_inputs(&dir))).expect("a coordinator");
    let slow = dir.spawn_worker(app.clone());
    slow_map.arrived.recv().expect("the first map begins");
    let quick = dir.spawn_worker(app);
    assert!(!coordinator.wait(Duration::from_millis(200)).expect("no failure"));
    assert_eq!(coordinator.progress().reduces_done, 0);
    slow_map.release.send(()).expect("it waits");
    wait_for_job(&coordinator).expect("done");
    for worker in [slow, quick] {
        assert_eq!(worker.join().expect("no panic"), Ok(()));
    }
    assert_eq!(dir.output_lines(), EXPECTED_COUNTS);
}

#[test]
fn backup_task_completes_the_job_while_a_worker_is_stuck() {
    let dir = TestDir::new();
    let (map, slow_map) = gate();
    let app = GatedWordCount::new(Some(map), None);
    let options = Options { backup_tasks: true, ..Options::default() };
    let coordinator =
        Coordinator::with(dir.job(write_inputs(&dir)), options).expect("a coordinator");
    let slow = dir.spawn_worker(app.clone());
    slow_map.arrived.recv().expect("the first map begins");
    let quick = dir.spawn_worker(app);
    wait_for_job(&coordinator).expect("done, while a map still waits");
    assert_eq!(quick.join().expect("no panic"), Ok(()));
    drop(coordinator);

    slow_map.release.send(()).expect("it waits");
    assert_eq!(slow.join().expect("no panic"), Ok(()));
    assert_eq!(dir.output_lines(), EXPECTED_COUNTS);
    assert_eq!(dir.job_files(), ["mr-out-0"]);
}

#[test]
fn worker_from_an_earlier_job_does_not_affect_the_next_job() {
    let dir = TestDir::new();
    let (map, slow_map) = gate();
    let files = write_inputs(&dir);
    let options = Options { backup_tasks: true, ..Options::default() };
    let coordinator = Coordinator::with(dir.job(files.clone()), options).expect("a coordinator");
    let slow = dir.spawn_worker(GatedWordCount::new(Some(map), None));
    slow_map.arrived.recv().expect("the first map begins");
    drop(coordinator);

    let next = Coordinator::make(dir.job(files)).expect("another coordinator");
    slow_map.release.send(()).expect("it waits");
    assert_eq!(slow.join().expect("no panic"), Ok(()));
    assert_eq!(next.progress().maps_done, 0);
    assert_eq!(dir.spawn_worker(GatedWordCount::new(None, None)).join().expect("no panic"), Ok(()));
    wait_for_job(&next).expect("done");
    assert_eq!(dir.output_lines(), EXPECTED_COUNTS);
    assert_eq!(dir.job_files(), ["mr-out-0"]);
}

#[test]
fn job_aborted_by_the_coordinator_leaves_no_files() {
    let dir = TestDir::new();
    let (reduce, slow_reduce) = gate();
    let mut job = dir.job(write_inputs(&dir));
    job.reduces = 3;
    let coordinator = Coordinator::make(job).expect("a coordinator");
    let worker = dir.spawn_worker(GatedWordCount::new(None, Some(reduce)));
    slow_reduce.arrived.recv().expect("a reduce begins");
    coordinator.fail("enough");
    let error = coordinator.done().expect_err("failed");
    assert_eq!(error.to_string(), "enough");
    slow_reduce.release.send(()).expect("it waits");
    assert_eq!(worker.join().expect("no panic"), Ok(()));
    assert_eq!(dir.job_files(), [""; 0]);
}
