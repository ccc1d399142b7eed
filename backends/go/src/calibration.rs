//! Learns the dialect of a Raft from one calm scenario, before any other is played.
//!
//! A drawn scenario may be short, or troubled from its start. It then shows too little of what the
//! fields mean. The seeds here are fixed, so a replay learns the same.

use std::io::{self, BufRead};
use std::sync::{Arc, OnceLock};

use protocol::Request;
use recording::{Dialect, Inference};
use runner::{Amendment, CancelToken, Observer, Program, run_once};

use crate::exit::Result;
use crate::{harness, scenarios};

/// Several leaders, refusals of both kinds, and a follower that needs a snapshot. Each election has
/// three seconds.
const SCENARIO: &str = "servers 3; latency 2ms; until 23s; 3 submit; 3.3 submit; 3.6 submit; \
                        4 disconnect leader; 4 submit x2; 7 submit; 7.3 connect; 8 submit; \
                        8.3 submit x2; 8.3 restart all; 11.3 submit; 11.6 disconnect leader; \
                        14.6 submit x8; 15 submit x6; 15.5 restart leader; 15.5 connect; \
                        18.5 submit; 19 disconnect leader; 19 submit; 19 disconnect all; 21 heal";
const SEEDS: u64 = 3;

/// Returns the dialect of the Raft that `player` plays to. It is none unless a run passes with all
/// checks, and each run must then show its own.
pub(crate) fn dialect(
    player: &Program,
    has_snapshots: bool,
    cancel: &CancelToken,
) -> Result<Option<Dialect>> {
    let scenario = format!("{}{SCENARIO}", if has_snapshots { "snapshots 7; " } else { "" });
    let learned = Arc::default();
    let observer = Arc::new(Learner(Arc::clone(&learned)));
    let program = Program { observer: Some(observer), ..player.clone() };
    for seed in (0..SEEDS).take_while(|_| learned.get().is_none()) {
        let request =
            Request { seed, scenario: Some(scenario.clone()), ..harness::request("calibration")? };
        run_once(&program, &request, &scenarios::allowance(), cancel);
    }
    Ok(learned.get().cloned())
}

#[derive(Debug)]
struct Learner(Arc<OnceLock<Dialect>>);

impl Observer for Learner {
    fn translate(&self, request: &mut Request) -> io::Result<()> {
        scenarios::translate_request(request, true)
    }

    fn wants(&self, _: &Request) -> bool {
        true
    }

    fn read(&self, _: &Request, recording: &mut dyn BufRead) -> io::Result<Amendment> {
        let review = recording::review_with(recording, None, Inference::ForOthers)?;
        let is_clean = review.findings.watched.iter().all(|seen| seen.not_observed.is_none());
        let learned = Arc::clone(&self.0);
        Ok(Box::new(move |result| {
            if is_clean && result.passed() {
                learned.get_or_init(|| review.dialect);
            }
        }))
    }

    fn is_strict(&self) -> bool {
        false
    }
}
