//! Encodes the measurements of individual runs as compressed columns of numbers. As HTML elements,
//! these measurements would make up most of the page's size.

use std::io::Write;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use protocol::Limits;
use serde::Serialize;

use super::costs::is_near_limit;
use crate::model::{Report, SampledRun, Seed, TestReport};

/// The measurements of a test's runs in columnar form. Each vector has one entry per run.
#[derive(Serialize)]
struct RunColumns<'a> {
    id: &'a str,
    limits: &'a Limits,
    iteration: Vec<u64>,
    seed: Vec<Seed>,
    passed: Vec<u8>,
    near_limit: Vec<u8>,
    /// For each run, the zero-based position of its failure among those that the page shows.
    failure: Vec<Option<usize>>,
    virtual_s: Vec<Option<f64>>,
    rpcs: Vec<Option<u64>>,
    bytes: Vec<Option<u64>>,
}

/// Returns the measurements of all tests that have runs, as a gzipped JSON list in Base64.
pub(super) fn encode_runs(report: &Report) -> String {
    let tests: Vec<RunColumns<'_>> =
        report.tests().filter(|test| !test.sampled_runs.is_empty()).map(run_columns).collect();
    let json = serde_json::to_vec(&tests).expect("numbers are always JSON");
    let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
    let compressed =
        gzip.write_all(&json).and_then(|()| gzip.finish()).expect("a vector takes all");
    BASE64_STANDARD.encode(compressed)
}

/// Returns the names of the columns that are worth a chart. A single run needs no chart.
pub(super) fn charted_columns(test: &TestReport) -> Vec<&'static str> {
    let runs = &test.sampled_runs;
    let columns = [
        ("virtual_s", runs.iter().any(|run| run.virtual_s > Some(0.0))),
        ("rpcs", runs.iter().any(|run| run.rpcs > Some(0))),
        ("bytes", runs.iter().any(|run| run.bytes > Some(0))),
    ];
    let charted = columns.into_iter().filter(|(_, has_values)| *has_values && runs.len() > 1);
    charted.map(|(name, _)| name).collect()
}

fn run_columns(test: &TestReport) -> RunColumns<'_> {
    RunColumns {
        id: &test.id,
        limits: &test.limits,
        iteration: column(test, |run| run.iteration),
        seed: column(test, |run| run.seed),
        passed: column(test, |run| run.passed.into()),
        near_limit: column(test, |run| is_near_limit(run, test).into()),
        failure: column(test, |run| run.failure),
        virtual_s: column(test, |run| run.virtual_s),
        rpcs: column(test, |run| run.rpcs),
        bytes: column(test, |run| run.bytes),
    }
}

fn column<T>(test: &TestReport, extract: impl Fn(&SampledRun) -> T) -> Vec<T> {
    test.sampled_runs.iter().map(extract).collect()
}
