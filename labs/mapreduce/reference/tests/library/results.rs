//! Tests that a job either produces the same output as the sequential runner, or fails with an
//! error that gives the reason.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use contracts::mapreduce::apps::{Indexer, WordCount};
use contracts::mapreduce::{Application, Coordinator as _, Error, Values};
use mapreduce::{Coordinator, Credit, Options, WorkerOptions};
use proptest::prelude::*;

use crate::{TestDir, names, read_output_lines, wait_for_job};

/// Runs `app` on `files` with the sequential runner, and returns the sorted output lines.
fn run_sequential(app: &dyn Application, files: &[PathBuf], memory: usize) -> Vec<String> {
    let folder = tempfile::tempdir().expect("a folder");
    mapreduce::sequential(app, files, folder.path(), memory).expect("done");
    assert_eq!(names(folder.path()), ["mr-out-0"]);
    read_output_lines(folder.path())
}

fn run_distributed(
    dir: &TestDir,
    app: Arc<dyn Application>,
    files: Vec<PathBuf>,
    reduces: u32,
    workers: usize,
) {
    let mut job = dir.job(files);
    job.reduces = reduces;
    let coordinator = Coordinator::make(job).expect("a coordinator");
    let workers: Vec<_> = (0..workers).map(|_| dir.spawn_worker(Arc::clone(&app))).collect();
    wait_for_job(&coordinator).expect("done");
    for worker in workers {
        assert_eq!(worker.join().expect("no panic"), Ok(()));
    }
}

/// An application whose keys and values may contain any text, including newlines. The input uses
/// `\u{1e}` between records and `\u{1f}` between key and value. The reduce step lists the sorted
/// values.
struct RawRecordsApp;

impl Application for RawRecordsApp {
    fn map(&self, _: &str, contents: &str, emit: &mut dyn FnMut(&str, &str)) -> Result<(), Error> {
        for line in contents.split('\u{1e}') {
            let (key, value) = line.split_once('\u{1f}').unwrap_or((line, ""));
            emit(key, value);
        }
        Ok(())
    }

    fn reduce(&self, _: &str, values: &mut dyn Values) -> Result<String, Error> {
        let mut sorted_values = Vec::new();
        while let Some(value) = values.next() {
            sorted_values.push(value.to_owned());
        }
        sorted_values.sort();
        Ok(format!("{sorted_values:?}"))
    }
}

proptest! {
    // Run only a few cases, because each case runs whole jobs with files and threads.
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn distributed_output_matches_sequential_output_for_random_texts(
        texts in prop::collection::vec("([ab \u{1e}\u{1f}\n]|\\PC){0,60}", 0..8),
        reduces in 1_u32..5,
        workers in 1_usize..5,
        memory in 0_usize..2_000,
    ) {
        let dir = TestDir::new();
        let names = (0..texts.len()).map(|number| format!("input {number}.txt"));
        let files: Vec<_> = names.zip(&texts).map(|(name, text)| dir.write(&name, text)).collect();
        let apps: [Arc<dyn Application>; 3] =
            [Arc::new(WordCount), Arc::new(Indexer), Arc::new(RawRecordsApp)];
        for app in apps {
            run_distributed(&dir, Arc::clone(&app), files.clone(), reduces, workers);
            let expected: Vec<_> = (0..reduces).map(|reduce| format!("mr-out-{reduce}")).collect();
            prop_assert_eq!(dir.job_files(), expected);
            prop_assert_eq!(dir.output_lines(), run_sequential(app.as_ref(), &files, memory));
        }
    }
}

#[test]
fn distributed_output_matches_sequential_output_for_credit_scores() {
    let dir = TestDir::new();
    let files: Vec<_> =
        (0..4).map(|seed| dir.write(&format!("{seed}.csv"), &inputs::credit(seed, 300))).collect();
    run_distributed(&dir, Arc::new(Credit), files.clone(), 10, 2);
    let output = dir.output_lines();
    assert_eq!(output.len(), inputs::credit::AGENCIES.len());
    assert_eq!(output, run_sequential(&Credit, &files, WorkerOptions::MEMORY));
}

#[test]
fn new_job_deletes_the_output_files_of_an_earlier_job() {
    let dir = TestDir::new();
    let file = dir.write("one.txt", "a b c d e f");
    run_distributed(&dir, Arc::new(WordCount), vec![file.clone()], 5, 1);
    run_distributed(&dir, Arc::new(WordCount), vec![file], 2, 1);
    assert_eq!(dir.job_files(), ["mr-out-0", "mr-out-1"]);
}

#[test]
fn application_error_fails_both_the_job_and_the_worker() {
    let dir = TestDir::new();
    let good = dir.write("good.csv", &inputs::credit(1, 10));
    let bad = dir.write("bad.csv", "User ID,Agency,Year,Credit Score\n1,Equifax,2023\n");
    let message = format!("`{}`, line 2: expected 4 fields in the row, found 3", bad.display());
    let coordinator = Coordinator::make(dir.job(vec![good, bad.clone()])).expect("a coordinator");
    let worker = dir.spawn_worker(Arc::new(Credit));
    assert_eq!(wait_for_job(&coordinator).expect_err("failed").to_string(), message);
    assert_eq!(worker.join().expect("no panic"), Err(message.clone()));
    // Asking the coordinator again must return the same error.
    assert_eq!(coordinator.done().expect_err("failed").to_string(), message);
    assert_eq!(dir.job_files(), [""; 0]);

    let sequential_result =
        mapreduce::sequential(&Credit, &[bad], &dir.shared_folder(), WorkerOptions::MEMORY);
    assert_eq!(sequential_result.expect_err("failed").to_string(), message);
    assert_eq!(dir.job_files(), [""; 0]);
}

/// A word count application that fails to reduce the key `beta`. Its error message does not mention
/// the key.
struct FailingReduceApp;

impl Application for FailingReduceApp {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        WordCount.map(file, contents, emit)
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        if key == "beta" { Err("no".into()) } else { WordCount.reduce(key, values) }
    }
}

#[test]
fn failed_reduce_leaves_no_partial_output() {
    let dir = TestDir::new();
    let file = dir.write("one.txt", "alpha beta gamma delta epsilon");
    let mut job = dir.job(vec![file]);
    job.reduces = 3;
    let coordinator = Coordinator::make(job).expect("a coordinator");
    let worker = dir.spawn_worker(Arc::new(FailingReduceApp));
    let message = wait_for_job(&coordinator).expect_err("failed").to_string();
    assert_eq!(message, "the application failed while processing the key `beta`: no");
    assert!(worker.join().expect("no panic").is_err());
    assert_eq!(dir.job_files(), [""; 0]);
}

#[test]
fn job_fails_on_input_that_is_not_utf8() {
    let dir = TestDir::new();
    let file = dir.write("bad.txt", "");
    fs::write(&file, b"good\xff").expect("written");
    let coordinator = Coordinator::make(dir.job(vec![file.clone()])).expect("a coordinator");
    let worker = dir.spawn_worker(Arc::new(WordCount));
    let message = wait_for_job(&coordinator).expect_err("failed").to_string();
    let expected = format!(
        "the input file `{}` is not valid UTF-8. The first invalid byte is at offset 4 (counted \
         from 0)",
        file.display()
    );
    assert_eq!(message, expected);
    assert_eq!(worker.join().expect("no panic"), Err(expected));
}

#[test]
fn keep_intermediate_option_preserves_intermediate_files() {
    let dir = TestDir::new();
    let file = dir.write("one.txt", "a b");
    let options = Options { keep_intermediate: true, ..Options::default() };
    let mut job = dir.job(vec![file.clone(), file]);
    job.reduces = 2;
    let coordinator = Coordinator::with(job, options).expect("a coordinator");
    assert_eq!(dir.spawn_worker(Arc::new(WordCount)).join().expect("no panic"), Ok(()));
    wait_for_job(&coordinator).expect("done");
    assert_eq!(dir.job_files(), ["mr-0-0", "mr-0-1", "mr-1-0", "mr-1-1", "mr-out-0", "mr-out-1"]);
}

#[test]
fn coordinator_rejects_a_job_with_zero_reduce_tasks() {
    let dir = TestDir::new();
    let mut job = dir.job(vec![]);
    job.reduces = 0;
    let message = Coordinator::make(job).expect_err("refused").to_string();
    assert_eq!(message, "a job needs at least 1 reduce task");
}
