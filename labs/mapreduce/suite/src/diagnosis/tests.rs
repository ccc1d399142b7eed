//! Tests the diagnoses on a correct job into which each test introduces one mistake.

use std::hash::RandomState;

use mapreduce_api::bucket;

use super::*;
use crate::job::REDUCES;
use crate::output::{JobOutput, NO_NEWLINE_MARK};
use crate::probe::{AppKind, Journal, KeyedApp, ProbePlan};
use crate::texts::WORDS;

/// A finished job with the inputs `a.txt` and `b.txt`. The maps return after 10 ms, the reduces
/// after 30 ms, and the coordinator exits after 100 ms.
struct Job {
    observed: Observations,
    actual: JobOutput,
    expected: JobOutput,
}

impl Job {
    fn correct() -> Self {
        let app = App::Probe(ProbePlan {
            journal: Journal::default(),
            app: KeyedApp {
                kind: AppKind::WordCount,
                hash_keys: RandomState::new(),
                value_bytes: 0,
            },
            map_actions: Vec::new(),
            reduce_actions: Vec::new(),
        });
        let inputs = vec![("in/a.txt".into(), WORDS.repeat(2)), ("in/b.txt".into(), WORDS.into())];
        let expected = JobOutput::expected(app.model(), &inputs, REDUCES).unwrap();
        let mut calls = vec![map(1, "a.txt", Some(10)), map(2, "b.txt", Some(10))];
        let reduce = |key: &String| RecordedCall::example(Phase::Reduce, 1, key, 20, Some(30));
        calls.extend(expected.keys.iter().map(reduce));
        let observed = Observations {
            app: Some(app),
            inputs,
            reduces: REDUCES,
            calls,
            done_at: Some(Duration::from_millis(100)),
            file_names: ["mr-0-0".to_owned()].into(),
            ..Observations::default()
        };
        Self { observed, actual: expected.clone(), expected }
    }

    /// Returns the actual lines of the task that has the keys `alpha`, `sierra` and `uniform`.
    fn lines(&mut self) -> &mut Vec<String> {
        self.actual.files.get_mut(&bucket("alpha", REDUCES)).unwrap()
    }

    /// Passes other values to the reduce call for `alpha`. `change` gets the correct values.
    fn change_values(&mut self, change: impl Fn(&mut Vec<String>)) {
        let mut values = Vec::new();
        for (path, text) in &self.observed.inputs {
            let mut emit = |key: &str, value: &str| {
                values.extend((key == "alpha").then(|| value.to_owned()));
            };
            self.observed.app.as_ref().unwrap().model().map(path, text, &mut emit).unwrap();
        }
        change(&mut values);
        self.observed.wrong_values.push(WrongValues { key: "alpha".into(), values });
        self.lines()[0] = "alpha 7 0".into();
    }

    fn fail_with(&mut self, text: &str) {
        self.observed.calls.truncate(2);
        self.observed
            .errors
            .push(ProcessError { at: Duration::from_millis(20), text: text.into() });
    }
}

fn map(pid: u32, file: &str, end: Option<u64>) -> RecordedCall {
    RecordedCall::example(Phase::Map, pid, file, 0, end)
}

/// Returns the cause that is found after `mistake` has changed a correct job.
fn cause(mistake: impl FnOnce(&mut Job)) -> String {
    let mut job = Job::correct();
    mistake(&mut job);
    let comparison = Comparison::new(&job.actual, &job.expected);
    find_cause(&job.observed, Some(&comparison)).unwrap_or_default().cause
}

#[track_caller]
fn assert_cause(expected: &str, mistake: impl FnOnce(&mut Job)) {
    let cause = cause(mistake);
    assert!(cause.contains(expected), "{cause}");
}

#[test]
fn diagnosis_reports_no_cause_for_a_correct_job() {
    assert_eq!(cause(|_| {}), "");
    assert_eq!(cause(|job| job.observed.calls.push(map(3, "a.txt", None))), "");
    assert_eq!(cause(|job| job.observed.calls.push(map(3, "a.txt", Some(15)))), "");
    assert_eq!(cause(|job| job.observed.inputs.push(("in/empty.txt".into(), String::new()))), "");
}

#[test]
fn diagnosis_distinguishes_an_early_reduce_from_a_task_counted_twice() {
    assert_cause("not just been assigned", |job| job.observed.calls[1].returned = None);
    assert_cause("counted a task twice", |job| {
        job.observed.calls[1].returned = None;
        job.observed.calls.push(map(3, "a.txt", Some(15)));
    });
    assert_cause("each input gets a map task", |job| drop(job.observed.calls.remove(1)));
}

#[test]
fn diagnosis_explains_why_an_intermediate_file_is_missing() {
    let error = "mr-1-0: No such file or directory (os error 2)";
    assert_cause("started too early", |job| {
        job.fail_with(error);
        job.observed.calls[1].returned = None;
    });
    assert_cause("is in the job's folder now", |job| {
        job.fail_with(error);
        job.observed.file_names.insert("mr-1-0".into());
    });
    assert_cause("under the same names", |job| job.fail_with(error));
    assert_cause("before it was complete", |job| job.fail_with("out/mr-0-0: unexpected end"));
    for unrelated in ["Permission denied (os error 13)", "b.txt: not found (os error 2)"] {
        let mistake = |job: &mut Job| {
            job.fail_with(unrelated);
            job.observed.calls[1].returned = None;
        };
        assert_eq!(cause(mistake), "");
    }
}

#[test]
fn diagnosis_explains_why_an_output_file_is_missing() {
    let remove_file = |job: &mut Job| drop(job.actual.files.remove(&bucket("alpha", REDUCES)));
    assert_cause("An output file is missing", remove_file);
    assert_cause("returned `true` too early", |job| {
        remove_file(job);
        job.observed.calls[2].returned = None;
    });
    assert_cause("counted a task twice", |job| {
        remove_file(job);
        job.observed.calls[2].returned = None;
        job.observed.calls.push(RecordedCall::example(Phase::Reduce, 2, "zulu", 40, Some(50)));
    });
}

#[test]
fn diagnosis_tells_whether_a_line_was_lost_before_or_after_reduce() {
    assert_cause("dropped its last key", |job| {
        for line in job.actual.files.values_mut().filter_map(Vec::pop) {
            job.observed.calls.retain(|call| !line.starts_with(&call.name));
        }
    });
    assert_cause("A key was dropped", |job| {
        job.lines().remove(0);
        job.observed.calls.remove(2);
    });
    assert_cause("flushes the file", |job| drop(job.lines().pop()));
    // The last line is cut off where it looks like the line of a key from another file.
    assert_cause("flushes the file", |job| job.lines()[2] = format!("echo{NO_NEWLINE_MARK}"));
    assert_cause("flushes the file", |job| job.lines()[0] = format!("alpha 3{NO_NEWLINE_MARK}"));
}

#[test]
fn diagnosis_explains_malformed_misplaced_or_duplicate_output_lines() {
    assert_cause("Do not write a colon", |job| job.lines()[0].insert(5, ':'));
    assert_cause("wrong format", |job| job.lines()[0].replace_range(5..6, "\t"));
    assert_cause("wrong format", |job| *job.lines() = vec![job.lines().concat()]);
    assert_cause("`bucket(key, reduces)`", |job| {
        let line = job.lines().remove(0);
        job.actual.files.entry(REDUCES).or_default().push(line);
    });
    assert_cause("once for each key", |job| job.lines().push("alpha 1 0".into()));
    assert_cause("more output files than reduce tasks", |job| {
        job.lines().clear();
        job.observed.file_names.extend([0, REDUCES].map(mapreduce_api::output_file));
    });
}

#[test]
fn diagnosis_explains_wrong_values_passed_to_reduce() {
    assert_cause("did not emit", |job| job.change_values(|values| values[0].truncate(1)));
    assert_cause("not in a set", |job| job.change_values(Vec::dedup));
    assert_cause("flushes its files", |job| job.change_values(|values| values.truncate(2)));
    assert_cause("counted twice. The map task ran on two workers", |job| {
        job.change_values(|values| values.push(values[2].clone()));
        job.observed.calls.push(map(3, "b.txt", Some(15)));
    });
}
