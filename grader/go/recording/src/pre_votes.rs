//! Finds the field that distinguishes a pre-vote from a real vote, for Rafts that use one RPC
//! method for both.

use std::collections::{BTreeSet, HashMap, HashSet};

use raft_checkers::Value;

use crate::field_choice::Evidence;
use crate::sample::{Observations, SampledRpc};

/// Finds the request field that distinguishes a real vote from a pre-vote in `vote_calls`. The
/// candidates are the fields in `unassigned_paths`. Returns the field's path and its value in a
/// real vote.
///
/// The field must have exactly two values. The first vote request of each Raft must have the
/// pre-vote value. The winner of an election must have sent the real-vote value to every peer that
/// it contacted. This last condition must hold for the first election that was won, and for most of
/// the others.
pub(crate) fn find_real_vote_field(
    facts: &Observations<'_>,
    vote_calls: &[&SampledRpc<'_>],
    unassigned_paths: &BTreeSet<&str>,
) -> Option<(String, Value<'static>)> {
    let campaigns = won_elections(facts, vote_calls.first()?.method);
    unassigned_paths.iter().find_map(|path| {
        let pre_vote_value = vote_calls[0].request.get(path)?;
        let mut values = vote_calls.iter().filter_map(|call| call.request.get(path));
        let vote_value = values.find(|value| *value != pre_vote_value)?;
        let is_real = |call: &SampledRpc<'_>| call.request.get(path) == Some(vote_value);
        let mut rafts = HashSet::new();
        let mut first_calls = vote_calls.iter().filter(|call| rafts.insert(call.raft));
        let asks_all = |campaign: &Vec<&SampledRpc<'_>>| {
            let recipients: HashSet<_> =
                campaign.iter().filter(|call| is_real(call)).map(|call| call.to).collect();
            campaign.iter().all(|call| recipients.contains(&call.to))
        };
        // Tolerate some elections that fail the `asks_all` check. A late request from a deposed
        // leader can make an election look as if it was won.
        let evidence: Evidence = campaigns.iter().map(asks_all).collect();
        let decides_elections =
            campaigns.first().is_none_or(asks_all) && evidence.disagree <= evidence.agree / 2;
        let has_two_values = values.all(|value| value == pre_vote_value || value == vote_value);
        (has_two_values && decides_elections && !first_calls.any(|call| is_real(call)))
            .then(|| ((*path).to_owned(), vote_value.kept()))
    })
}

/// Returns the vote requests of each election that appears to have been won. An election is a
/// series of calls of `method` by one Raft. It counts as won if a reply arrived before that Raft
/// called another method.
fn won_elections<'a>(facts: &'a Observations<'a>, method: &str) -> Vec<Vec<&'a SampledRpc<'a>>> {
    let (mut elections, mut ongoing) = (Vec::new(), HashMap::<u64, Vec<&SampledRpc<'_>>>::new());
    for call in &facts.calls {
        if call.method == method {
            ongoing.entry(call.raft).or_default().push(call);
        } else {
            let is_answered = |vote_call: &&SampledRpc<'_>| {
                vote_call.reply.is_some() && vote_call.returned_at < call.sent_at
            };
            elections
                .extend(ongoing.remove(&call.raft).filter(|calls| calls.iter().any(is_answered)));
        }
    }
    elections
}
