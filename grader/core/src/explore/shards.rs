//! The shards of an exploration: which are there, and all that they found as one report.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Error};
use protocol::harmless;
use reports::Shard;
use reports::distinct::Distinct;
use reports::exploration::{Exploration, Violation};
use reports::groups::{Key, shape};
use reports::model::Warning;
use reports::origins::Origins;
use reports::properties::Properties;
use reports::terms::{self, Terms};
use reports::units::rounded;

use super::account::told;
use super::findings::UNJUDGED;
use super::plan::{ExplorePlan, FAULTS};
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::{self, FOUND_CAP, Links};
use crate::terminal;

/// The findings of other machines.
#[derive(Debug, Default)]
pub struct OtherShards {
    origins: Origins<Shard>,
    found: Vec<(PathBuf, Exploration)>,
}

impl OtherShards {
    /// Reads the files that `plan` names. Unless a seed was given, the plan gets the one from
    /// there.
    ///
    /// # Errors
    /// When a file has no findings of a shard, or its shard does not fit the others.
    pub fn read(plan: &mut ExplorePlan) -> Result<Self> {
        let mut others = Self::default();
        for file in &plan.merge {
            let (shard, found) = read(file)
                .map_err(|why| Stop::new(SETUP, format!("{} {why:#}", file.display())))?;
            if !plan.has_seed {
                (plan.search.seed, plan.has_seed) = (found.seed.0, true);
            }
            // The releases drew no optional faults.
            if !plan.has_faults && found.part.iter().any(|part| !part.terms.contains_key(FAULTS)) {
                plan.search.options.faults.clear();
            }
            if found.interrupted {
                let file = file.display();
                terminal::warn(&format!("{file} was stopped early: shard {shard} is made anew"));
                continue;
            }
            others.origins.add_shard(shard, file).map_err(exit::unmergeable)?;
            others.found.push((file.clone(), found));
        }
        Ok(others)
    }

    /// The shards that are missing; all that `plan` means where none is there.
    pub fn missing(&self, plan: &ExplorePlan) -> Vec<Shard> {
        if self.found.is_empty() { vec![plan.search.shard] } else { self.origins.missing() }
    }

    /// Returns the findings.
    ///
    /// # Errors
    /// When some were made on other terms than `expected`.
    pub fn on(self, expected: &Terms) -> Result<Vec<Exploration>> {
        let mut expected = expected.clone();
        let parts = self.found.iter().filter_map(|(file, it)| Some((file, it.part.as_ref()?)));
        for (index, (file, part)) in parts.enumerate() {
            // If no shard is missing, none is made here, so another grader may have made them all.
            if index == 0 && self.origins.missing().is_empty() {
                expected.extend(terms::of_the_grader(&part.terms));
            }
            terms::check(file, &part.terms, &expected).map_err(exit::unmergeable)?;
        }
        Ok(self.found.into_iter().map(|(_, found)| found).collect())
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
pub fn join(mut parts: Vec<Exploration>) -> Exploration {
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
    let warning = |(message, runs): (String, u64)| {
        let all = parts.iter().flat_map(|found| &found.warnings);
        let alike = all.filter(|warning| shape(&warning.message) == shape(&message));
        let with_lines = alike.filter(|warning| warning.replay.is_some());
        match with_lines.min_by_key(|warning| rank(warning.replay.as_ref()?)) {
            Some(example) => Warning { runs, ..example.clone() },
            None => Warning { replay: None, message, runs },
        }
    };
    let warnings = warnings.listed().into_iter().map(warning).collect();
    let mut joined = parts.remove(0);
    for found in parts {
        let started = joined.started.min(found.started);
        let end = |of: &Exploration| of.started.duration_since(started).as_secs_f64() + of.wall_s;
        joined.wall_s = rounded(end(&joined).max(end(&found)), 6);
        joined.started = started;
        joined.interrupted |= found.interrupted;
        joined.runs = joined.runs.saturating_add(found.runs);
        joined.commits = joined.commits.saturating_add(found.commits);
        joined.virtual_s = rounded(joined.virtual_s + found.virtual_s, 6);
        let (all, more) = (&mut joined.undetermined, found.undetermined);
        all.runs = all.runs.saturating_add(more.runs);
        all.messages.extend(more.messages);
        all.messages.truncate(UNJUDGED);
        all.replay = all.replay.take().or(more.replay);
    }
    joined.mixes = mixes.len() as u64;
    joined.properties = properties.listed(joined.runs.saturating_sub(joined.undetermined.runs));
    joined.warnings = warnings;
    joined.violations = violations;
    joined.outcome = joined.conclusion();
    joined
}

/// The number of events in the scenario of a replay line, and its seed.
fn rank(line: &str) -> Option<(usize, u64)> {
    let words = reports::replay::words(line)?;
    let value = |name: &str| words.iter().skip_while(|word| *word != name).nth(1)?.to_str();
    let scenario: scenario::Scenario = value("--scenario")?.parse().ok()?;
    Some((scenario.events.len(), value("--seed")?.parse().ok()?))
}

/// Adds a violation to those that fail in the same way, which are told by the earliest run.
fn add(violations: &mut BTreeMap<Key, Violation>, violation: Violation) {
    let way = Key::of(&violation.found.failure);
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
