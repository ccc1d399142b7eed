//! Loads and merges the results of other audits of the same corpus, such as shards from other
//! machines or an interrupted audit.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::audit::{Audit, Bug, BugDescription, Variant, VariantDescription};
use reports::origins::Origins;
use reports::terms;

use super::batch::Findings;
use super::description::EntryDescription;
use super::packages::AnyEntry;
use super::plan::AuditPlan;
use crate::embedded;
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::{self, AUDIT_CAP, Links};

/// The unique key of an audit entry, as returned by [`AnyEntry::key`].
type EntryKey = (&'static str, String);

/// Reads the audit reports that `plan` lists for merging. If the user specified no seed, sets the
/// seed of `plan` to the seed of the first report.
///
/// # Errors
/// Returns an error if a file is not an audit report, if a report was made with different settings,
/// or if an entry occurs twice.
pub(crate) fn read(plan: &mut AuditPlan) -> Result<Findings> {
    let mut findings = Findings::default();
    let mut origins = Origins::default();
    for file in plan.merge_files.clone() {
        let audit = read_report(&file)?;
        if !plan.has_seed {
            (plan.seed, plan.has_seed) = (audit.seed.0, true);
        }
        check_same_settings(&file, &audit, plan)?;
        for (entry, _) in wall_times(&audit.bugs, &audit.variants) {
            origins.add(entry.clone(), &entry.1, &file).map_err(exit::unmergeable)?;
        }
        findings.bugs.extend(audit.bugs);
        findings.variants.extend(audit.variants);
    }
    Ok(findings)
}

/// Returns the wall-clock seconds that each entry in `wanted` took, according to the `--costs`
/// report of `plan`. An element is `None` if its time is unknown.
///
/// # Errors
/// Returns an error if the file is not an audit report.
fn estimated_costs(plan: &AuditPlan, wanted: &[AnyEntry]) -> Result<Vec<Option<f64>>> {
    let Some(file) = &plan.costs_file else { return Ok(vec![None; wanted.len()]) };
    let audit = read_report(file)?;
    let costs: BTreeMap<EntryKey, f64> = wall_times(&audit.bugs, &audit.variants).collect();
    Ok(wanted.iter().map(|entry| costs.get(&entry.key()).copied()).collect())
}

fn read_report(file: &Path) -> Result<Audit> {
    let setup_error = |reason: String| Stop::new(SETUP, format!("{} {reason}", file.display()));
    let text = files::bytes(file, AUDIT_CAP, Links::Followed);
    let text = text.map_err(|error| setup_error(error.to_string()))?;
    Audit::from_json(&text).map_err(|error| {
        let file = file.display();
        Stop::new(SETUP, format!("`{file}` is not a valid JSON report of `grader audit`: {error}"))
    })
}

/// Checks that the `audit` that was read from `file` used the same settings as `plan`.
fn check_same_settings(file: &Path, audit: &Audit, plan: &AuditPlan) -> Result<()> {
    let settings = [
        ("the toolkit", audit.toolkit.clone(), embedded::folder_name()),
        ("--seed", audit.seed.0.to_string(), plan.seed.to_string()),
        ("--count", audit.count.to_string(), plan.count.to_string()),
        ("--exhaustive", audit.exhaustive.to_string(), plan.exhaustive.to_string()),
        ("--real-count", audit.real_count.to_string(), plan.real_count.to_string()),
        ("--variants-count", audit.variants_count.to_string(), plan.variants_count.to_string()),
    ];
    let previous = terms::from(settings.clone().map(|(name, value, _)| (name, value)));
    let current = terms::from(settings.map(|(name, _, value)| (name, value)));
    terms::check(file, &previous, &current).map_err(exit::unmergeable)
}

/// Returns the key of each bug and variant, with the wall-clock seconds that its audit took.
fn wall_times(bugs: &[Bug], variants: &[Variant]) -> impl Iterator<Item = (EntryKey, f64)> {
    let bugs = bugs.iter().map(|bug| (bug_key(&bug.about), bug.wall_s));
    bugs.chain(variants.iter().map(|variant| (variant_key(&variant.about), variant.wall_s)))
}

fn bug_key(about: &BugDescription) -> EntryKey {
    (BugDescription::FOLDER, format!("{}/{}", about.lab, about.name))
}

fn variant_key(about: &VariantDescription) -> EntryKey {
    (VariantDescription::FOLDER, format!("{}/{}", about.lab, about.name))
}

impl Findings {
    /// Removes from `wanted` the entries that belong to another shard or already have a result in
    /// `self`.
    ///
    /// # Errors
    /// Returns an error if [`estimated_costs`] cannot read the costs report.
    pub(crate) fn retain_pending(
        &self,
        plan: &AuditPlan,
        wanted: &mut Vec<AnyEntry>,
    ) -> Result<()> {
        let mut is_in_shard = plan.shard.share(&estimated_costs(plan, wanted)?).into_iter();
        let done: BTreeSet<EntryKey> =
            wall_times(&self.bugs, &self.variants).map(|(entry, _)| entry).collect();
        wanted.retain(|entry| is_in_shard.next().unwrap_or(false) && !done.contains(&entry.key()));
        Ok(())
    }

    /// Adds the results of `earlier` audits. Then keeps only the results for the entries in
    /// `wanted`, sorted in the order of `wanted`.
    pub(crate) fn merge(&mut self, earlier: Self, wanted: &[EntryKey]) {
        let position = |entry: &EntryKey| wanted.iter().position(|key| key == entry);
        self.bugs.extend(earlier.bugs);
        self.bugs.retain(|bug| position(&bug_key(&bug.about)).is_some());
        self.bugs.sort_by_key(|bug| position(&bug_key(&bug.about)));
        self.variants.extend(earlier.variants);
        self.variants.retain(|variant| position(&variant_key(&variant.about)).is_some());
        self.variants.sort_by_key(|variant| position(&variant_key(&variant.about)));
    }
}
