//! Results of other audits of the same corpus: of other machines, or of one that was stopped.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::audit::{AboutBug, AboutVariant, Audit, Bug, Variant};
use reports::origins::Origins;
use reports::terms;

use super::about::About;
use super::all::Findings;
use super::packages::AnyEntry;
use super::plan::AuditPlan;
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::{self, AUDIT_CAP, Links};
use crate::plan::embedded;

/// An entry, as [`AnyEntry::key`] names it.
type Key = (&'static str, String);

/// Reads the audits that `plan` names. Unless a seed was given, the plan gets the one from there.
///
/// # Errors
/// When a file is no audit, or one that was made in another way, or when an entry is there twice.
pub(crate) fn read(plan: &mut AuditPlan) -> Result<Findings> {
    let mut findings = Findings::default();
    let mut origins = Origins::default();
    for file in plan.merge.clone() {
        let audit = parse(&file)?;
        if !plan.has_seed {
            (plan.seed, plan.has_seed) = (audit.seed.0, true);
        }
        check_terms(&file, &audit, plan)?;
        for (entry, _) in entries(&audit.bugs, &audit.variants) {
            origins.add(entry.clone(), &entry.1, &file).map_err(exit::unmergeable)?;
        }
        findings.bugs.extend(audit.bugs);
        findings.variants.extend(audit.variants);
    }
    Ok(findings)
}

/// The wall seconds that each of `entries` took in the audit that `plan` names for that, where they
/// are known.
///
/// # Errors
/// When the file is no audit.
fn costs(plan: &AuditPlan, wanted: &[AnyEntry]) -> Result<Vec<Option<f64>>> {
    let Some(file) = &plan.costs else { return Ok(vec![None; wanted.len()]) };
    let audit = parse(file)?;
    let costs: BTreeMap<Key, f64> = entries(&audit.bugs, &audit.variants).collect();
    Ok(wanted.iter().map(|entry| costs.get(&entry.key()).copied()).collect())
}

fn parse(file: &Path) -> Result<Audit> {
    let wrong = |why: String| Stop::new(SETUP, format!("{} {why}", file.display()));
    let text = files::bytes(file, AUDIT_CAP, Links::Followed);
    let text = text.map_err(|why| wrong(why.to_string()))?;
    Audit::from_json(&text).map_err(|why| wrong(format!("is no audit: {why}")))
}

/// Checks that the audit in `file` was made with the settings of `plan`.
fn check_terms(file: &Path, audit: &Audit, plan: &AuditPlan) -> Result<()> {
    let settings = [
        ("the toolkit", audit.toolkit.clone(), embedded::name()),
        ("--seed", audit.seed.0.to_string(), plan.seed.to_string()),
        ("--count", audit.count.to_string(), plan.count.to_string()),
        ("--exhaustive", audit.exhaustive.to_string(), plan.exhaustive.to_string()),
        ("--real-count", audit.real_count.to_string(), plan.real_count.to_string()),
        ("--variants-count", audit.variants_count.to_string(), plan.variants_count.to_string()),
    ];
    let was = terms::from(settings.clone().map(|(name, was, _)| (name, was)));
    let is = terms::from(settings.map(|(name, _, is)| (name, is)));
    terms::check(file, &was, &is).map_err(exit::unmergeable)
}

/// The entries, each with the wall seconds that it took.
fn entries(bugs: &[Bug], variants: &[Variant]) -> impl Iterator<Item = (Key, f64)> {
    let bugs = bugs.iter().map(|bug| (bug_key(&bug.about), bug.wall_s));
    bugs.chain(variants.iter().map(|one| (variant_key(&one.about), one.wall_s)))
}

fn bug_key(about: &AboutBug) -> Key {
    (AboutBug::FOLDER, format!("{}/{}", about.lab, about.name))
}

fn variant_key(about: &AboutVariant) -> Key {
    (AboutVariant::FOLDER, format!("{}/{}", about.lab, about.name))
}

impl Findings {
    /// Keeps those of `wanted` that this shard is to audit and that are not among the findings.
    ///
    /// # Errors
    /// As [`costs`].
    pub(crate) fn keep_open(&self, plan: &AuditPlan, wanted: &mut Vec<AnyEntry>) -> Result<()> {
        let mut own = plan.shard.share(&costs(plan, wanted)?).into_iter();
        let done: BTreeSet<Key> =
            entries(&self.bugs, &self.variants).map(|(entry, _)| entry).collect();
        wanted.retain(|entry| own.next().unwrap_or(false) && !done.contains(&entry.key()));
        Ok(())
    }

    /// Adds those of earlier audits on `wanted` entries; all stand in that order then.
    pub(crate) fn add(&mut self, earlier: Self, wanted: &[Key]) {
        let place = |entry: &Key| wanted.iter().position(|known| known == entry);
        self.bugs.extend(earlier.bugs);
        self.bugs.retain(|bug| place(&bug_key(&bug.about)).is_some());
        self.bugs.sort_by_key(|bug| place(&bug_key(&bug.about)));
        self.variants.extend(earlier.variants);
        self.variants.retain(|one| place(&variant_key(&one.about)).is_some());
        self.variants.sort_by_key(|one| place(&variant_key(&one.about)));
    }
}
