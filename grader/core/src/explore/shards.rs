//! Reads the reports of an exploration's shards, determines which shards are missing, and merges
//! the reports.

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

use super::findings::MAX_UNDETERMINED_EXAMPLES;
use super::plan::{ExplorePlan, FAULTS_KEY};
use super::reporting::parse_failed_run;
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::{self, FOUND_CAP, Links};
use crate::terminal;

/// The exploration reports of the shards that ran on other machines.
#[derive(Debug, Default)]
pub struct OtherShards {
    origins: Origins<Shard>,
    reports: Vec<(PathBuf, Exploration)>,
}

impl OtherShards {
    /// Reads the shard reports that were given with `--merge`. If no seed was specified, sets the
    /// seed of `plan` to the seed in the first report.
    ///
    /// # Errors
    /// Fails if a file is not the report of a shard, or if its shard conflicts with the other
    /// shards.
    pub fn read(plan: &mut ExplorePlan) -> Result<Self> {
        let mut others = Self::default();
        for file in &plan.merge_files {
            let (shard, report) = read_shard_report(file).map_err(|error| {
                Stop::new(SETUP, format!("the file `{}` {error:#}", file.display()))
            })?;
            if !plan.has_seed {
                (plan.search.seed, plan.has_seed) = (report.seed.0, true);
            }
            // Without `--faults`, inject only the optional faults that the report lists, so that
            // the remaining shards match the report.
            if let Some(part) = report.part.as_ref().filter(|_| !plan.has_faults) {
                let recorded = part.terms.get(FAULTS_KEY).map_or("", String::as_str);
                let is_recorded = |name: String| recorded.split(',').any(|other| other == name);
                plan.search.options.faults.retain(|fault| is_recorded(fault.to_string()));
            }
            if report.interrupted {
                let file = file.display();
                terminal::warn(&format!(
                    "the exploration in `{file}` was interrupted, so this file is not merged. \
                     Shard {shard} will be run again"
                ));
                continue;
            }
            others.origins.add_shard(shard, file).map_err(exit::unmergeable)?;
            others.reports.push((file.clone(), report));
        }
        Ok(others)
    }

    /// Returns the shards that still have to be run. If no reports were read, this is the shard of
    /// `plan`.
    pub fn missing(&self, plan: &ExplorePlan) -> Vec<Shard> {
        if self.reports.is_empty() { vec![plan.search.shard] } else { self.origins.missing() }
    }

    /// Returns the reports of the other shards, after validating their settings.
    ///
    /// # Errors
    /// Fails if a report was produced with settings that differ from `expected`.
    pub fn into_validated_reports(self, expected: &Terms) -> Result<Vec<Exploration>> {
        let mut expected = expected.clone();
        let parts =
            self.reports.iter().filter_map(|(file, report)| Some((file, report.part.as_ref()?)));
        for (index, (file, part)) in parts.enumerate() {
            // If no shard is missing, this process executes no runs, so its own version of `grader`
            // does not matter. Expect the version of the first report instead.
            if index == 0 && self.origins.missing().is_empty() {
                expected.extend(terms::grader_version_terms(&part.terms));
            }
            terms::check(file, &part.terms, &expected).map_err(exit::unmergeable)?;
        }
        Ok(self.reports.into_iter().map(|(_, report)| report).collect())
    }
}

/// Reads the report of one shard. An error message is worded to follow the file name, as in "is
/// damaged".
fn read_shard_report(file: &Path) -> anyhow::Result<(Shard, Exploration)> {
    // Keep only the error's message. The message already includes the cause, which would otherwise
    // be printed twice.
    let text = files::bytes(file, FOUND_CAP, Links::Followed).map_err(Error::msg)?;
    let mut report: Exploration = harmless::from_json(&text, &["path"])
        .context("is not a JSON report of `grader explore`")?;
    report.convert_old_failures();
    for violation in &report.violations {
        parse_failed_run(&violation.found).context("is damaged")?;
    }
    let shard = report.part.as_ref().map(|part| part.shard);
    let shard = shard.context(
        "is not the report of a shard. Pass only reports that were written by `grader explore \
         --shard`",
    )?;
    Ok((shard, report))
}

/// Merges the reports of an exploration's shards into one report. `parts` must not be empty.
pub fn merge_reports(mut parts: Vec<Exploration>) -> Exploration {
    parts.sort_by_key(|report| report.part.as_ref().map(|part| part.shard));
    let mut properties = Properties::default();
    let mut mixes = BTreeSet::<u64>::new();
    let mut warnings = Distinct::default();
    let mut violations: BTreeMap<Key, Violation> = BTreeMap::new();
    for (number, report) in (0..).zip(&parts) {
        properties.join(number, &report.properties);
        mixes.extend(report.part.iter().flat_map(|part| &part.mixes));
        for Warning { message, kind, runs, .. } in report.warnings.iter().cloned() {
            warnings.add_runs(number, &protocol::Warning { message, kind }, runs);
        }
        for violation in &report.violations {
            merge_violation(&mut violations, violation.clone());
        }
    }
    let mut violations: Vec<Violation> = violations.into_values().collect();
    violations.sort_by_key(|violation| violation.run);
    let warning = |(first, runs): (protocol::Warning, u64)| {
        let all_warnings = parts.iter().flat_map(|report| &report.warnings);
        let similar =
            all_warnings.filter(|warning| shape(&warning.message) == shape(&first.message));
        let with_replay = similar.filter(|warning| warning.replay.is_some());
        match with_replay.min_by_key(|warning| replay_sort_key(warning.replay.as_ref()?)) {
            Some(example) => Warning { runs, ..example.clone() },
            None => Warning::new(first, runs, None),
        }
    };
    let warnings = warnings.listed().into_iter().map(warning).collect();
    let mut merged = parts.remove(0);
    for report in parts {
        let started = merged.started.min(report.started);
        let end =
            |part: &Exploration| part.started.duration_since(started).as_secs_f64() + part.wall_s;
        merged.wall_s = rounded(end(&merged).max(end(&report)), 6);
        merged.started = started;
        merged.interrupted |= report.interrupted;
        merged.runs = merged.runs.saturating_add(report.runs);
        merged.commits = merged.commits.saturating_add(report.commits);
        merged.virtual_s = rounded(merged.virtual_s + report.virtual_s, 6);
        let (total, extra) = (&mut merged.undetermined, report.undetermined);
        total.runs = total.runs.saturating_add(extra.runs);
        total.messages.extend(extra.messages);
        total.messages.truncate(MAX_UNDETERMINED_EXAMPLES);
        total.replay = total.replay.take().or(extra.replay);
    }
    merged.mixes = mixes.len() as u64;
    merged.properties = properties.listed(merged.runs.saturating_sub(merged.undetermined.runs));
    merged.warnings = warnings;
    merged.violations = violations;
    merged.outcome = merged.conclusion();
    merged
}

/// Returns the sort key of a replay command: the number of events in its scenario, then its seed.
/// Returns `None` if the command cannot be parsed.
fn replay_sort_key(line: &str) -> Option<(usize, u64)> {
    let words = reports::replay::words(line)?;
    let value = |name: &str| words.iter().skip_while(|word| *word != name).nth(1)?.to_str();
    let scenario: scenario::Scenario = value("--scenario")?.parse().ok()?;
    Some((scenario.events.len(), value("--seed")?.parse().ok()?))
}

/// Adds `violation` to `violations`. If an entry with the same failure exists, the two are merged.
/// The merged entry keeps the earlier run and the total number of runs.
fn merge_violation(violations: &mut BTreeMap<Key, Violation>, violation: Violation) {
    let key = Key::of(&violation.found.failure);
    let Some(existing) = violations.get_mut(&key) else {
        violations.insert(key, violation);
        return;
    };
    let runs = existing.runs.saturating_add(violation.runs);
    if violation.run < existing.run {
        *existing = violation;
    }
    existing.runs = runs;
}
