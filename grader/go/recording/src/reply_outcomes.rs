//! Infers which field and value of a reply mean "yes" (vote granted or entries accepted). The
//! evidence is what the requesting server did after it received the reply.

use std::collections::{HashMap, HashSet};

use raft_checkers::{Fields, Part, Value};

use crate::field_choice::{Evidence, FieldChooser, contains_any, name_rank};
use crate::sample::{Observations, SampledRpc};

/// A reply, and whether the requester's later behaviour shows that the reply meant yes. The second
/// value is `None` if the meaning is unknown.
pub(crate) type LabelledReply<'a> = (&'a Fields<'a>, Option<bool>);

/// A hypothesis that a reply means yes if the field at `path` has the value `yes`, with the
/// evidence for the hypothesis.
struct Hypothesis<'a> {
    path: &'a str,
    yes: &'a Value<'a>,
    evidence: Evidence,
}

/// Chooses the reply field for the role `part`, which is `Granted` or `Success`, and the value of
/// that field that means yes.
pub(crate) fn choose_outcome_field(
    chooser: &mut FieldChooser<'_>,
    part: Part,
    replies: &[LabelledReply<'_>],
    is_whole_run: bool,
) {
    let unassigned_paths = chooser.unassigned_paths.clone();
    let is_flag = |path: &&str| {
        replies.iter().any(|(reply, _)| matches!(reply.get(path), Some(Value::Flag(_))))
    };
    let flags = unassigned_paths.iter().copied().filter(is_flag);
    let by_name = flags.filter(|path| name_rank(part, path).is_some());
    let by_name = by_name.map(|path| Hypothesis::new(path, &Value::Flag(true), replies));
    let by_name = by_name
        .min_by_key(|hypothesis| (name_rank(part, hypothesis.path), hypothesis.evidence.disagree));
    let mut by_values: Vec<_> =
        unassigned_paths.iter().filter_map(|path| Hypothesis::from_values(path, replies)).collect();
    let rank = |hypothesis: &Hypothesis<'_>| {
        (hypothesis.evidence.disagree, name_rank(part, hypothesis.path).is_none())
    };
    by_values.sort_by_key(rank);
    let has_refusals = replies.iter().any(|(_, is_yes)| *is_yes == Some(false));
    let unique_best = by_values.first().filter(|best| {
        let mut rivals = by_values[1..].iter().filter(|other| rank(other) == rank(best));
        let is_equal = |other: &Hypothesis<'_>| {
            replies.iter().all(|(reply, _)| other.says_yes(reply) == best.says_yes(reply))
        };
        rivals.all(|other| (is_whole_run || has_refusals) && is_equal(other))
    });
    let chosen = match (&by_name, unique_best) {
        // If the field that was chosen by its name contradicts the evidence, prefer another boolean
        // field that fits the evidence perfectly. In some Rafts `Success` only means that the term
        // was valid, and a field such as `Conflict` gives the real result. The evidence about
        // votes is too weak for this, because the last reply before a victory may be a refusal.
        (Some(by_name), Some(other))
            if part == Part::Success
                && has_refusals
                && other.path != by_name.path
                && other.evidence.disagree == 0
                && by_name.evidence.disagree > 0
                && matches!(other.yes, Value::Flag(_)) =>
        {
            Some(other)
        }
        // Otherwise trust a flag with a standard name, as in Figure 2 of the Raft paper, even
        // against the evidence. If a Raft ignores that flag, it has a bug and not a different
        // convention.
        (Some(by_name), _)
            if part.rank(by_name.path).is_some() || !by_name.evidence.contradicts() =>
        {
            Some(by_name)
        }
        (_, unique_best) => unique_best,
    };
    chooser.assign(part, chosen.map(|hypothesis| hypothesis.path));
    chooser.reading.yes = chosen.map(|hypothesis| hypothesis.yes.kept());
}

impl<'a> Hypothesis<'a> {
    fn new(path: &'a str, yes: &'a Value<'a>, replies: &[LabelledReply<'_>]) -> Self {
        let agrees = |(reply, is_yes): &LabelledReply<'_>| {
            Some((*is_yes)? == (reply.get(path) == Some(yes)))
        };
        Self { path, yes, evidence: replies.iter().filter_map(agrees).collect() }
    }

    /// Returns the hypothesis for the field at `path`, if exactly one of the field's values is
    /// associated with a positive reply and the evidence is strong enough.
    fn from_values(path: &'a str, replies: &[LabelledReply<'a>]) -> Option<Self> {
        let numeric_names = ["index", "idx", "term", "len", "from"];
        let is_index_like =
            contains_any(path, &numeric_names) || path.ends_with("id") || path == "to";
        let mut values = HashMap::<u64, (&Value<'_>, Evidence)>::new();
        for (reply, is_yes) in replies {
            let value =
                reply.get(path).filter(|value| !is_index_like || value.number().is_none())?;
            let (_, evidence) = values.entry(value.hash()?).or_insert((value, Evidence::default()));
            if let Some(is_yes) = is_yes {
                evidence.add(*is_yes);
            }
        }
        let mut yes_values =
            values.values().filter(|(_, evidence)| evidence.agree > evidence.disagree);
        let (yes, _) = yes_values.next().filter(|_| yes_values.next().is_none())?;
        let hypothesis = Self::new(path, yes, replies);
        (4 * hypothesis.evidence.disagree <= hypothesis.evidence.agree).then_some(hypothesis)
    }

    fn says_yes(&self, reply: &Fields<'_>) -> bool {
        reply.get(self.path) == Some(self.yes)
    }
}

/// The calls of one RPC method, with the values that have been extracted from each request so far.
pub(crate) struct ParsedRequests<'a> {
    pub(crate) calls: &'a [&'a SampledRpc<'a>],
    pub(crate) terms: Vec<Option<i128>>,
    /// For each request, the log index that the request specifies, such as `prevLogIndex` or
    /// `lastLogIndex`. The index is converted to the numbering that the checkers use.
    pub(crate) indices: Vec<Option<i128>>,
    /// For each request, the expected `prevLogIndex`. The value is the index that `Start` returned
    /// for the request's last entry, minus the number of entries in the request.
    pub(crate) indices_from_start: Vec<Option<i128>>,
    /// For each request, the number of log entries that it carries.
    pub(crate) entry_counts: Vec<i128>,
}

impl ParsedRequests<'_> {
    /// Infers for each `AppendEntries` call whether the follower accepted it, based on the leader's
    /// next request to that follower. An element is `None` if the outcome is unknown.
    pub(crate) fn infer_accepted(&self, facts: &Observations<'_>) -> Vec<Option<bool>> {
        let mut outcomes = vec![None; self.calls.len()];
        let mut latest = HashMap::new();
        for call in &facts.calls {
            let call_index =
                self.calls.binary_search_by_key(&call.sent_at, |other| other.sent_at).ok();
            // A call of any other method means that the previous `AppendEntries` is not compared
            // with the next one. That call may send a snapshot, and the leader then advances
            // regardless of the previous reply.
            let previous = latest.insert((call.raft, call.to), call_index).flatten();
            let Some((previous, current)) = previous.zip(call_index) else { continue };
            let is_next = self.terms[previous] == self.terms[current]
                && self.calls[previous].returned_at < call.sent_at;
            let indices = self.indices[previous].zip(self.indices[current]);
            let Some((old_index, new_index)) = indices.filter(|_| is_next) else { continue };
            outcomes[previous] = match self.entry_counts[previous] {
                _ if new_index < old_index => Some(false),
                0 => (old_index == 0).then_some(true),
                length => (new_index == old_index + length).then_some(true),
            };
        }
        outcomes
    }

    /// Infers for each vote request whether the vote was granted. An element is `None` if the
    /// outcome is unknown.
    ///
    /// A receiver that is itself a candidate in the same term is assumed to refuse. A candidate has
    /// won when it switches from the `vote_methods` to other methods. The last reply before that
    /// switch is assumed to grant the vote.
    pub(crate) fn infer_granted(
        &self,
        facts: &Observations<'_>,
        vote_methods: &HashSet<&str>,
    ) -> Vec<Option<bool>> {
        let vote_calls = || self.calls.iter().zip(&self.terms);
        let candidates: HashSet<_> =
            vote_calls().map(|(call, term)| (call.group, call.from, term)).collect();
        let outcomes = vote_calls()
            .map(|(call, term)| candidates.contains(&(call.group, call.to, term)).then_some(false));
        let mut outcomes: Vec<_> = outcomes.collect();
        let mut replies: Vec<_> = (0..self.calls.len())
            .filter(|call_index| {
                self.calls[*call_index].reply.is_some() && outcomes[*call_index].is_none()
            })
            .collect();
        replies.sort_by_key(|call_index| self.calls[*call_index].returned_at);
        let mut replies = replies.into_iter().peekable();
        // For each Raft, track the last reply that it has received since it sent its latest
        // request. Also track whether that request asked for a vote.
        let (mut last_reply, mut was_vote_request) = (HashMap::new(), HashMap::new());
        for call in &facts.calls {
            while let Some(call_index) =
                replies.next_if(|call_index| self.calls[*call_index].returned_at < call.sent_at)
            {
                last_reply.insert(self.calls[call_index].raft, call_index);
            }
            let is_vote_request = vote_methods.contains(call.method);
            let has_won = was_vote_request.insert(call.raft, is_vote_request) == Some(true)
                && !is_vote_request;
            if let Some(call_index) = last_reply.remove(&call.raft).filter(|_| has_won) {
                outcomes[call_index] = Some(true);
            }
        }
        outcomes
    }
}
