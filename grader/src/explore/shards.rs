//! The shards of an exploration: which are there, and all that they found as one report.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Error};
use protocol::harmless;
use reports::Shard;
use reports::distinct::Distinct;
use reports::exploration::{Exploration, Violation};
use reports::groups::Key;
use reports::model::Warning;
use reports::properties::Properties;

use super::account::{micros, told};
use super::drawn::way;
use super::findings::UNJUDGED;
use super::plan::ExplorePlan;
use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, FOUND_CAP, Links};
use crate::plan::terms::{difference, of_the_grader};
use crate::terminal;

/// What other machines found, by shard, each with its file.
#[derive(Debug, Default)]
pub(crate) struct OtherShards(BTreeMap<Shard, (PathBuf, Exploration)>);

impl OtherShards {
    /// Reads the files that `plan` names. Unless a seed was given, the plan gets the one from
    /// there.
    ///
    /// # Errors
    /// When a file has no findings of a shard, or two have those of the same.
    pub(crate) fn read(plan: &mut ExplorePlan) -> Result<Self> {
        let mut others = Self::default();
        for file in &plan.merge {
            let (shard, found) = read(file)
                .map_err(|why| Stop::new(SETUP, format!("{} {why:#}", file.display())))?;
            if !plan.has_seed {
                (plan.search.seed, plan.has_seed) = (found.seed.0, true);
            }
            if found.interrupted {
                let file = file.display();
                terminal::warn(&format!("{file} was stopped early: shard {shard} is made anew"));
                continue;
            }
            if let Some((twin, _)) = others.0.get(&shard) {
                let (file, twin) = (file.display(), twin.display());
                return Err(Stop::usage(format!("{file} and {twin} are both shard {shard}")));
            }
            others.0.insert(shard, (file.clone(), found));
        }
        Ok(others)
    }

    /// The shards that are missing; all that `plan` means where none is there.
    pub(crate) fn missing(&self, plan: &ExplorePlan) -> Vec<Shard> {
        let Some(first) = self.0.keys().next() else { return vec![plan.search.shard] };
        first.siblings().filter(|shard| !self.0.contains_key(shard)).collect()
    }

    /// The findings.
    ///
    /// # Errors
    /// When some were made on other terms than these, or in another number of shards.
    pub(crate) fn on(self, terms: &BTreeMap<String, String>) -> Result<Vec<Exploration>> {
        let of = self.0.keys().next().map(|shard| shard.of());
        let mut terms = terms.clone();
        // If no shard is missing, none is made here, so another grader may have made them all.
        if let Some((first, (_, Exploration { part: Some(part), .. }))) = self.0.first_key_value()
            && first.siblings().all(|shard| self.0.contains_key(&shard))
        {
            terms.extend(of_the_grader(&part.terms));
        }
        for (shard, (file, found)) in &self.0 {
            let other = found.part.as_ref().and_then(|part| difference(&part.terms, &terms));
            let number = || format!("it is shard {shard}, and there is one of {}", of.unwrap_or(0));
            let why = other.or_else(|| (Some(shard.of()) != of).then(number));
            if let Some(why) = why {
                let file = file.display();
                return Err(Stop::usage(format!("{file} was made in another way: {why}")));
            }
        }
        Ok(self.0.into_values().map(|(_, found)| found).collect())
    }
}

/// Reads the findings of a shard. An error is the rest of a sentence that begins with the file.
fn read(file: &Path) -> anyhow::Result<(Shard, Exploration)> {
    // Only its text: that has the cause already, which would be named twice.
    let text = files::bytes(file, FOUND_CAP, Links::Followed).map_err(Error::msg)?;
    let found: Exploration = harmless::from_json(&text, &["path"]).context("is no exploration")?;
    for violation in &found.violations {
        told(&violation.found).context("is damaged")?;
    }
    let shard = found.part.as_ref().map(|part| part.shard);
    let shard = shard.context("has no shard: `grader explore --shard` writes them")?;
    Ok((shard, found))
}

/// One report on all that `parts` of an exploration found, of which there must be one at least.
pub(crate) fn join(mut parts: Vec<Exploration>) -> Exploration {
    parts.sort_by_key(|found| found.part.as_ref().map(|part| part.shard));
    let mut properties = Properties::default();
    let mut mixes = BTreeSet::<u64>::new();
    let mut warnings = Distinct::default();
    let mut violations: BTreeMap<Key, Violation> = BTreeMap::new();
    for (number, found) in (0..).zip(&parts) {
        properties.join(number, &found.properties);
        mixes.extend(found.part.iter().flat_map(|part| &part.mixes));
        for warning in &found.warnings {
            warnings.add_runs(number, &warning.message, warning.runs);
        }
        for violation in &found.violations {
            add(&mut violations, violation.clone());
        }
    }
    let mut violations: Vec<Violation> = violations.into_values().collect();
    violations.sort_by_key(|violation| violation.run);
    let mut joined = parts.remove(0);
    for found in parts {
        let started = joined.started.min(found.started);
        let end = |of: &Exploration| of.started.duration_since(started).as_secs_f64() + of.wall_s;
        joined.wall_s = micros(end(&joined).max(end(&found)));
        joined.started = started;
        joined.interrupted |= found.interrupted;
        joined.runs = joined.runs.saturating_add(found.runs);
        joined.commits = joined.commits.saturating_add(found.commits);
        joined.virtual_s = micros(joined.virtual_s + found.virtual_s);
        let (all, more) = (&mut joined.undetermined, found.undetermined);
        all.runs = all.runs.saturating_add(more.runs);
        all.messages.extend(more.messages);
        all.messages.truncate(UNJUDGED);
        all.replay = all.replay.take().or(more.replay);
    }
    joined.mixes = mixes.len() as u64;
    joined.properties = properties.listed(joined.runs.saturating_sub(joined.undetermined.runs));
    joined.warnings = warnings.listed().into_iter().map(Warning::from).collect();
    joined.violations = violations;
    joined.outcome = joined.conclusion();
    joined
}

/// Adds a violation to those that fail in the same way, which are told by the earliest run.
fn add(violations: &mut BTreeMap<Key, Violation>, violation: Violation) {
    let way = way(&violation.found.failure);
    let Some(known) = violations.get_mut(&way) else {
        violations.insert(way, violation);
        return;
    };
    let runs = known.runs.saturating_add(violation.runs);
    if violation.run < known.run {
        *known = violation;
    }
    known.runs = runs;
}
