//! Learns the `Dialect` of a Raft (the meaning of its RPC fields) from one fixed scenario, before
//! any other scenario runs.
//!
//! A random scenario may be short, or may have faults from the start. Such a run gives too little
//! information about the fields. The calibration uses fixed seeds, so that a replay learns the same
//! dialect.

use std::io::{self, BufRead};
use std::sync::{Arc, OnceLock};

use protocol::Request;
use recording::{Dialect, Inference};
use runner::{Amendment, CancelToken, Observer, Program, run_once};

use crate::exit::Result;
use crate::{harness, scenarios};

/// The calibration scenario. It causes several leader changes, rejected votes, rejected log
/// entries, and a follower that needs a snapshot. It allows three seconds for each election.
const CALIBRATION_SCENARIO: &str = "servers 3; latency 2ms; until 23s; 3 submit; 3.3 submit; 3.6 \
                        submit; 4 disconnect leader; 4 submit x2; 7 submit; 7.3 connect; 8 submit; \
                        8.3 submit x2; 8.3 restart all; 11.3 submit; 11.6 disconnect leader; \
                        14.6 submit x8; 15 submit x6; 15.5 restart leader; 15.5 connect; \
                        18.5 submit; 19 disconnect leader; 19 submit; 19 disconnect all; 21 heal";
/// Maximum number of seeds with which the calibration scenario is run.
const MAX_SEEDS: u64 = 3;

/// Runs the calibration scenario with the test binary `player`, and returns the `Dialect` (the
/// meaning of the RPC fields) of its Raft.
///
/// Returns `None` if no run passes with all properties checked. Each later run must then infer the
/// dialect from its own recording.
pub(crate) fn learn_dialect(
    player: &Program,
    has_snapshots: bool,
    cancel: &CancelToken,
) -> Result<Option<Dialect>> {
    let scenario =
        format!("{}{CALIBRATION_SCENARIO}", if has_snapshots { "snapshots 7; " } else { "" });
    let learned_dialect = Arc::default();
    let observer = Arc::new(DialectLearner(Arc::clone(&learned_dialect)));
    let program = Program { observer: Some(observer), ..player.clone() };
    for seed in (0..MAX_SEEDS).take_while(|_| learned_dialect.get().is_none()) {
        let request =
            Request { seed, scenario: Some(scenario.clone()), ..harness::request("calibration")? };
        run_once(&program, &request, &scenarios::allowance(), cancel);
    }
    Ok(learned_dialect.get().cloned())
}

/// An `Observer` that stores the `Dialect` of the first run that passes with all properties
/// checked.
#[derive(Debug)]
struct DialectLearner(Arc<OnceLock<Dialect>>);

impl Observer for DialectLearner {
    fn translate(&self, request: &mut Request) -> io::Result<()> {
        scenarios::translate_request(request, true)
    }

    fn wants(&self, _: &Request) -> bool {
        true
    }

    fn read(&self, _: &Request, recording: &mut dyn BufRead) -> io::Result<Amendment> {
        let review = recording::review(recording, None, Inference::ForOthers)?;
        let is_fully_checked =
            review.findings.watched.iter().all(|property| property.not_observed.is_none());
        let learned_dialect = Arc::clone(&self.0);
        Ok(Box::new(move |result| {
            if is_fully_checked && result.passed() {
                learned_dialect.get_or_init(|| review.dialect);
            }
        }))
    }

    fn is_strict(&self) -> bool {
        false
    }
}
