//! The field that tells a pre-vote from a vote, where one method serves for both.

use std::collections::{BTreeSet, HashMap, HashSet};

use raft_checkers::Value;

use crate::choice::Evidence;
use crate::sample::{Call, Facts};

/// The path among `free` of that field in `ballots`, and its value in a vote. It has two values.
/// Each Raft begins with one, and leads only after it has asked everybody with the other.
pub(crate) fn real_vote(
    facts: &Facts<'_>,
    ballots: &[&Call<'_>],
    free: &BTreeSet<&str>,
) -> Option<(String, Value<'static>)> {
    let campaigns = won(facts, ballots.first()?.method);
    free.iter().find_map(|path| {
        let pre = ballots[0].request.get(path)?;
        let mut values = ballots.iter().filter_map(|call| call.request.get(path));
        let real = values.find(|value| *value != pre)?;
        let is_real = |call: &Call<'_>| call.request.get(path) == Some(real);
        let mut rafts = HashSet::new();
        let mut firsts = ballots.iter().filter(|call| rafts.insert(call.raft));
        let asks_all = |campaign: &Vec<&Call<'_>>| {
            let asked: HashSet<_> =
                campaign.iter().filter(|call| is_real(call)).map(|call| call.to).collect();
            campaign.iter().all(|call| asked.contains(&call.to))
        };
        // A deposed leader's late request looks like the end of a campaign, too.
        let evidence: Evidence = campaigns.iter().map(asks_all).collect();
        let decides =
            campaigns.first().is_none_or(asks_all) && evidence.disagree <= evidence.agree / 2;
        let has_two_values = values.all(|value| value == pre || value == real);
        (has_two_values && decides && !firsts.any(|call| is_real(call)))
            .then(|| ((*path).to_owned(), real.kept()))
    })
}

/// The series of calls of `method` that had an answer when their Raft went on to another method.
fn won<'a>(facts: &'a Facts<'a>, method: &str) -> Vec<Vec<&'a Call<'a>>> {
    let (mut won, mut open) = (Vec::new(), HashMap::<u64, Vec<&Call<'_>>>::new());
    for call in &facts.calls {
        if call.method == method {
            open.entry(call.raft).or_default().push(call);
        } else {
            let is_answered =
                |own: &&Call<'_>| own.reply.is_some() && own.returned_at < call.sent_at;
            won.extend(open.remove(&call.raft).filter(|calls| calls.iter().any(is_answered)));
        }
    }
    won
}
