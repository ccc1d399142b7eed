//! Which rows of a class one call grades.

use std::collections::{BTreeMap, BTreeSet};

use grader_intake::names;
use grader_ledger::grade::Grade;
use grader_ledger::policy::Policy;
use reports::Shard;

use crate::exit::{Result, Stop};
use crate::plan::ClassPlan;
use crate::suggest::hint;

/// The rows that were named.
#[derive(Clone, Debug)]
pub(crate) struct Choice {
    /// The only ones that are graded; none for all.
    only: Option<BTreeSet<String>>,
    /// Those that are graded although they are done.
    pub(crate) again: BTreeSet<String>,
    /// The rows whose hand-ins are all run and shown.
    pub(crate) explained: BTreeSet<String>,
}

impl Choice {
    /// Reads `--only`, `--again`, `--explain` and `--shard`. Fails if no row has a name in them.
    pub(crate) fn new(plan: &ClassPlan, policy: &Policy, grades: &[Grade]) -> Result<Self> {
        let ids = || grades.iter().map(|grade| grade.row.as_str());
        let again = named("--again", &plan.again, ids())?;
        let explained = named("--explain", &plan.explain, ids())?;
        let mut only = named("--only", &plan.only, ids())?;
        let only = match plan.shard {
            Shard::ALL if only.is_empty() => None,
            Shard::ALL => {
                only.extend(again.iter().chain(&explained).cloned());
                Some(only)
            }
            shard => {
                let costs: Vec<_> = ids().map(|id| plan.costs.get(id).copied()).collect();
                let is_own = shard.share(&costs);
                // A team is graded on the machine of its first member.
                let mut first = BTreeMap::new();
                let is_chosen = |(at, grade): &(usize, &Grade)| {
                    let team = policy.students[grade.student].accounts.iter().min();
                    is_own[team.map_or(*at, |team| *first.entry(team).or_insert(*at))]
                };
                Some(
                    grades
                        .iter()
                        .enumerate()
                        .filter(is_chosen)
                        .map(|(_, grade)| grade.row.clone())
                        .collect(),
                )
            }
        };
        Ok(Self { only, again, explained })
    }

    /// Whether this call may grade the row of `grade`.
    pub(crate) fn has(&self, grade: &Grade) -> bool {
        self.only.as_ref().is_none_or(|only| only.contains(&grade.row))
    }
}

/// The `ids` that `words` name. A word may have several names, separated by commas.
pub(crate) fn named<'a>(
    flag: &str,
    words: &[String],
    ids: impl Iterator<Item = &'a str> + Clone,
) -> Result<BTreeSet<String>> {
    let meant = |name: &str| -> BTreeSet<String> {
        let name = names::plain(name);
        ids.clone().filter(|id| names::means(&name, id)).map(str::to_owned).collect()
    };
    let mut all = BTreeSet::new();
    for word in words {
        // A folder's name may have a comma.
        let is_one = !meant(word).is_empty();
        let several = if is_one { vec![word.as_str()] } else { word.split(',').collect() };
        for name in several.into_iter().map(str::trim) {
            let mut found = meant(name);
            if found.is_empty() {
                let hint = hint(name, ids.clone());
                return Err(Stop::usage(format!(
                    "{flag}: there is no submission `{name}` in the class{hint}"
                )));
            }
            all.append(&mut found);
        }
    }
    Ok(all)
}
