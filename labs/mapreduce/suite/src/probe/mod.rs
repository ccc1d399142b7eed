//! Applications that show what a MapReduce does with them. Their functions run in the judge, which
//! workers ask for each call; it writes down each, and does in its middle what the test wants of
//! it.
//!
//! Their results stay a pure function of the input, whatever they do besides.
//!
//! | module | what |
//! | --- | --- |
//! | [`keyed`] | the applications that probes run |
//! | [`act`] | actions of a probe in the middle of a call |
//! | [`journal`] | the events in the calls of a job, in order |

mod act;
mod journal;
mod keyed;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use mapreduce_api::{Application, Error, Listed};

use super::process::Handle;
use act::Caller;

pub(super) use act::{Act, Gates, Stop};
pub(super) use journal::{
    Entry, EventKind, Journal, Phase, begun, has_ended, in_company, open_calls, twice, workers,
};
pub(super) use keyed::{Keyed, Of};

/// Instructions for a probe.
#[derive(Clone)]
pub(super) struct Plan {
    pub(super) journal: Journal,
    pub(super) app: Keyed,
    /// In the middle of each map.
    pub(super) in_map: Vec<Act>,
    /// In each reduce, before its value is known.
    pub(super) in_reduce: Vec<Act>,
}

/// A plan with the job that it is for.
#[derive(Clone)]
pub(super) struct Probe(Arc<Inner>);

struct Inner {
    plan: Plan,
    /// The input files: names and texts.
    inputs: Vec<(String, String)>,
    /// All keys that they are mapped to.
    keys: BTreeSet<String>,
}

impl Probe {
    /// A probe for a job with these input files.
    ///
    /// # Errors
    /// Those of its map function.
    pub(super) fn new(plan: Plan, inputs: Vec<(String, String)>) -> Result<Self, Error> {
        let mut keys = BTreeSet::new();
        for (file, text) in &inputs {
            plan.app.map(file, text, &mut |key, _| {
                keys.insert(key.to_owned());
            })?;
        }
        Ok(Self(Arc::new(Inner { plan, inputs, keys })))
    }

    /// Whether calls may take a while.
    pub(super) fn waits(&self) -> bool {
        !(self.0.plan.in_map.is_empty() && self.0.plan.in_reduce.is_empty())
    }

    /// Maps a file for `process`, and hands what it gives to `emit`: half of it, and the rest after
    /// all that the plan has for the middle.
    pub(super) fn map(
        &self,
        process: &Handle,
        file: &str,
        contents: &str,
        emit: impl Fn(Vec<(String, String)>),
    ) -> Result<(), Stop> {
        let Inner { plan, inputs, .. } = &*self.0;
        let name = Path::new(file).file_name().unwrap_or_default().to_string_lossy();
        if !inputs.iter().any(|(known, text)| known == file && text == contents) {
            let what =
                format!("called map for {name} with a path or contents that match no input file");
            return Err(Stop::Breach(what));
        }
        let caller = Caller { journal: &plan.journal, process, phase: Phase::Map, name: &name };
        caller.begin()?;
        let mut pairs = Vec::new();
        plan.app
            .map(file, contents, &mut |key, value| pairs.push((key.to_owned(), value.to_owned())))
            .map_err(|error| Stop::Refusal(error.to_string()))?;
        let rest = pairs.split_off(pairs.len() / 2);
        emit(pairs);
        plan.in_map.iter().try_for_each(|act| act.perform(&caller))?;
        emit(rest);
        caller.end()
    }

    /// Reduces the values of a key for `process`.
    pub(super) fn reduce(
        &self,
        process: &Handle,
        key: &str,
        values: &[String],
    ) -> Result<String, Stop> {
        let Inner { plan, keys, .. } = &*self.0;
        if !keys.contains(key) {
            return Err(Stop::Breach("called reduce for a key that no map emitted".into()));
        }
        let caller = Caller { journal: &plan.journal, process, phase: Phase::Reduce, name: key };
        caller.begin()?;
        plan.in_reduce.iter().try_for_each(|act| act.perform(&caller))?;
        let value = plan.app.reduce(key, &mut Listed::new(values));
        let value = value.map_err(|error| Stop::Refusal(error.to_string()))?;
        caller.end()?;
        Ok(value)
    }
}
