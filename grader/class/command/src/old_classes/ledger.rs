//! Converts a ledger of version 1.3, which recorded neither downloads nor teams.

use std::collections::{BTreeMap, BTreeSet};

use class_import_export::list::group_name;
use class_ledger::download::Download;
use class_ledger::hand_in::Kind;
use class_ledger::ledger::Ledger;
use class_ledger::team::{Team, has_team};
use reports::class::Class;

/// Adds the earlier downloads and the teams to `ledger`, unless it already has downloads. The teams
/// are added only if the last `summary` of the class is given, and has groups.
pub(crate) fn convert_ledger(ledger: &mut Ledger, summary: Option<&Class>) {
    if !ledger.downloads.is_empty() {
        return;
    }
    reconstruct_downloads(ledger);
    let mut groups = BTreeMap::new();
    for row in summary.iter().flat_map(|class| &class.submissions) {
        let student = row.id.split('/').next().unwrap_or_default();
        groups.extend(group_name(&row.columns).map(|group| (student, group)));
    }
    reconstruct_teams(ledger, &groups);
}

/// Fills in `downloads` for a ledger from version 1.3. That version recorded no downloads, but
/// only which invocations of `grader class` saw each submission. Each invocation that saw new
/// work is treated as one download.
fn reconstruct_downloads(ledger: &mut Ledger) {
    let mut invocations = BTreeSet::new();
    for hand_in in ledger.hand_ins(ledger.accounts.keys()) {
        if matches!(hand_in.kind(), Kind::Upload | Kind::WorkingTree) && hand_in.first_seen > 0 {
            invocations.insert(hand_in.first_seen);
        }
    }
    let id = |invocation: &u64| format!("invocation {invocation}");
    let Some(series) = invocations.first().map(id) else { return };
    for invocation in &invocations {
        let download = Download { id: id(invocation), series: series.clone(), first_use: None };
        ledger.downloads.push(download);
    }
    for account in ledger.accounts.values_mut() {
        for hand_in in account.hand_ins.values_mut() {
            let first = invocations.range(..=hand_in.first_seen).next_back();
            if let Some(first) = first.filter(|_| hand_in.kind() != Kind::Repair) {
                let last = hand_in.last_seen.max(*first);
                hand_in.downloads = invocations.range(*first..=last).map(id).collect();
            }
        }
    }
}

/// Adds teams to a ledger that version 1.3 wrote. That version recorded no teams, but only the
/// most recent owners of each account. `groups` maps the ID of each row in the last summary of
/// the grades to the row's group name.
fn reconstruct_teams(ledger: &mut Ledger, groups: &BTreeMap<&str, String>) {
    for account in ledger.accounts.values_mut().filter(|_| !groups.is_empty()) {
        let Some(first) = account.owners.first() else { continue };
        if account.owners.iter().any(|owner| owner.listed_as.is_none()) {
            continue;
        }
        let group = groups.get(&*first.id).cloned();
        let team = Team { group, members: account.owners.clone(), is_provisional: false };
        for hand_in in account.hand_ins.values_mut().filter(|hand_in| has_team(hand_in)) {
            hand_in.team = Some(Box::new(team.clone()));
        }
    }
}
