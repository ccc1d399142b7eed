//! Which submissions of a class one call grades.

use std::collections::{BTreeMap, BTreeSet};

use reports::Shard;

use super::Entry;
use super::journal::Journal;
use super::plan::ClassPlan;
use crate::exit::{Result, Stop};
use crate::suggest::hint;
use classroom::names;

/// The submissions that were named.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Choice {
    /// The only ones that are graded; none for all.
    only: Option<BTreeSet<String>>,
    /// Those that are graded although they are done.
    again: BTreeSet<String>,
}

impl Choice {
    /// Reads `--only` and `--again`, each a list of names, and `--shard`.
    ///
    /// # Errors
    /// When no submission in the class has such a name.
    pub fn new(plan: &ClassPlan, entries: &[Entry]) -> Result<Self> {
        let mut again = named("--again", &plan.again, entries)?;
        // Partners have one result.
        let leaders = leaders(entries);
        let groups = entries.iter().zip(&leaders).filter(|(entry, _)| again.contains(&entry.id));
        let groups: BTreeSet<usize> = groups.map(|(_, leader)| *leader).collect();
        let partners = entries.iter().zip(&leaders).filter(|(_, leader)| groups.contains(leader));
        again.extend(partners.map(|(entry, _)| entry.id.clone()));
        let mut only = named("--only", &plan.only, entries)?;
        if !only.is_empty() {
            only.extend(again.iter().cloned());
        }
        let only = match plan.shard {
            Shard::ALL => Some(only).filter(|only| !only.is_empty()),
            shard => {
                let costs = entries.iter().map(|entry| plan.costs.get(&entry.id).copied());
                let own = shard.share(&costs.collect::<Vec<_>>());
                let own = entries.iter().zip(&leaders).filter(|(_, leader)| own[**leader]);
                Some(own.map(|(entry, _)| entry.id.clone()).collect())
            }
        };
        Ok(Self { only, again })
    }

    /// Those of `entries` that this call may grade.
    pub fn among<'a>(&self, entries: &[&'a Entry]) -> Vec<&'a Entry> {
        let has = |entry: &&Entry| self.only.as_ref().is_none_or(|only| only.contains(&entry.id));
        entries.iter().copied().filter(has).collect()
    }

    /// Writes down who is to be graded again: whatever ends this call, the next one does it.
    pub(crate) fn reopen(&self, journal: &mut Journal) -> Result<()> {
        self.again.iter().try_for_each(|id| journal.reopen(id))
    }
}

/// For each of `entries`, the place of the first one of its group.
fn leaders(entries: &[Entry]) -> Vec<usize> {
    let mut first = BTreeMap::new();
    let leader =
        |(at, entry)| Entry::work(entry).map_or(at, |work| *first.entry(work).or_insert(at));
    entries.iter().enumerate().map(leader).collect()
}

/// The submissions that `words` name, each of which is a name or some between commas.
pub(super) fn named(flag: &str, words: &[String], entries: &[Entry]) -> Result<BTreeSet<String>> {
    let meant = |name: &str| -> BTreeSet<String> {
        let name = names::plain(name);
        let ids = entries.iter().map(|entry| &entry.id);
        ids.filter(|id| names::means(&name, id)).cloned().collect()
    };
    let mut ids = BTreeSet::new();
    for word in words {
        // A folder's name may have a comma.
        let is_one = !meant(word).is_empty();
        let several = if is_one { vec![word.as_str()] } else { word.split(',').collect() };
        for name in several.into_iter().map(str::trim) {
            let mut found = meant(name);
            if found.is_empty() {
                let hint = hint(name, entries.iter().map(|entry| entry.id.as_str()));
                let why = format!("{flag}: there is no submission `{name}` in the class{hint}");
                return Err(Stop::usage(why));
            }
            ids.append(&mut found);
        }
    }
    Ok(ids)
}
