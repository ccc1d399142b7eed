//! Which field of a reply says yes, and by which value, as what its receiver did next shows.

use std::collections::{HashMap, HashSet};

use raft_checkers::{Fields, Part, Value};

use crate::choice::{Choice, Evidence, has_any, proposal};
use crate::sample::{Call, Facts};

/// A reply, and whether the facts show it to be a yes; none if they do not show.
pub(crate) type Judged<'a> = (&'a Fields<'a>, Option<bool>);

/// A way to read replies.
struct Verdict<'a> {
    path: &'a str,
    yes: &'a Value<'a>,
    evidence: Evidence,
}

/// Chooses the field for `part`, which is `Granted` or `Success`, and its value for yes.
pub(crate) fn choose(choice: &mut Choice<'_>, part: Part, replies: &[Judged<'_>], is_whole: bool) {
    let free = choice.free.clone();
    let is_flag = |path: &&str| {
        replies.iter().any(|(reply, _)| matches!(reply.get(path), Some(Value::Flag(_))))
    };
    let flags = free.iter().copied().filter(is_flag);
    let named = flags.filter(|path| proposal(part, path).is_some());
    let named = named.map(|path| Verdict::new(path, &Value::Flag(true), replies));
    let named = named.min_by_key(|named| (proposal(part, named.path), named.evidence.disagree));
    let mut fitting: Vec<_> =
        free.iter().filter_map(|path| Verdict::shown(path, replies)).collect();
    let rank =
        |verdict: &Verdict<'_>| (verdict.evidence.disagree, proposal(part, verdict.path).is_none());
    fitting.sort_by_key(rank);
    let has_refusals = replies.iter().any(|(_, is_yes)| *is_yes == Some(false));
    let only = fitting.first().filter(|best| {
        let mut rivals = fitting[1..].iter().filter(|other| rank(other) == rank(best));
        let is_equal = |other: &Verdict<'_>| {
            replies.iter().all(|(reply, _)| other.says_yes(reply) == best.says_yes(reply))
        };
        rivals.all(|other| (is_whole || has_refusals) && is_equal(other))
    });
    let chosen = match (&named, only) {
        // `Success` may only say that the term was right, beside a flag such as `Conflict`.
        (Some(named), Some(other))
            if has_refusals
                && other.path != named.path
                && other.evidence.disagree == 0
                && named.evidence.disagree > 0
                && matches!(other.yes, Value::Flag(_)) =>
        {
            Some(other)
        }
        // A Raft that ignores what Figure 2's flag says has a bug, and no dialect.
        (Some(named), _) if part.rank(named.path).is_some() || !named.evidence.contradicts() => {
            Some(named)
        }
        (_, only) => only,
    };
    choice.give(part, chosen.map(|verdict| verdict.path));
    choice.reading.yes = chosen.map(|verdict| verdict.yes.kept());
}

impl<'a> Verdict<'a> {
    fn new(path: &'a str, yes: &'a Value<'a>, replies: &[Judged<'_>]) -> Self {
        let agrees =
            |(reply, is_yes): &Judged<'_>| Some((*is_yes)? == (reply.get(path) == Some(yes)));
        Self { path, yes, evidence: replies.iter().filter_map(agrees).collect() }
    }

    /// The reading of the field at `path`, if exactly one of its values goes with a yes.
    fn shown(path: &'a str, replies: &[Judged<'a>]) -> Option<Self> {
        let counts = ["index", "idx", "term", "len", "from"];
        let is_count = has_any(path, &counts) || path.ends_with("id") || path == "to";
        let mut values = HashMap::<u64, (&Value<'_>, Evidence)>::new();
        for (reply, is_yes) in replies {
            let value = reply.get(path).filter(|value| !is_count || value.number().is_none())?;
            let (_, evidence) = values.entry(value.hash()?).or_insert((value, Evidence::default()));
            if let Some(is_yes) = is_yes {
                evidence.add(*is_yes);
            }
        }
        let mut yeses = values.values().filter(|(_, evidence)| evidence.agree > evidence.disagree);
        let (yes, _) = yeses.next().filter(|_| yeses.next().is_none())?;
        let verdict = Self::new(path, yes, replies);
        (4 * verdict.evidence.disagree <= verdict.evidence.agree).then_some(verdict)
    }

    fn says_yes(&self, reply: &Fields<'_>) -> bool {
        reply.get(self.path) == Some(self.yes)
    }
}

/// The calls of one method, with what is read of each so far.
pub(crate) struct Requests<'a> {
    pub(crate) calls: &'a [&'a Call<'a>],
    pub(crate) terms: Vec<Option<i128>>,
    /// The index of the entry that each names, as the contract counts.
    pub(crate) indices: Vec<Option<i128>>,
    /// That index by what `Start` has returned for its last entry.
    pub(crate) started_after: Vec<Option<i128>>,
    /// How many entries each carries.
    pub(crate) lengths: Vec<i128>,
}

impl Requests<'_> {
    /// Whether each AppendEntries was accepted, as far as its leader's next request shows.
    pub(crate) fn accepted(&self, facts: &Facts<'_>) -> Vec<Option<bool>> {
        let mut shown = vec![None; self.calls.len()];
        let mut latest = HashMap::new();
        for call in &facts.calls {
            let own = self.calls.binary_search_by_key(&call.sent_at, |own| own.sent_at).ok();
            // After a snapshot, a leader moves on whatever the reply before it was.
            let before = latest.insert((call.raft, call.to), own).flatten();
            let Some((before, at)) = before.zip(own) else { continue };
            let is_next = self.terms[before] == self.terms[at]
                && self.calls[before].returned_at < call.sent_at;
            let indices = self.indices[before].zip(self.indices[at]);
            let Some((then, now)) = indices.filter(|_| is_next) else { continue };
            shown[before] = match self.lengths[before] {
                _ if now < then => Some(false),
                0 => (then == 0).then_some(true),
                length => (now == then + length).then_some(true),
            };
        }
        shown
    }

    /// Whether each vote was granted: a rival's was not, and the last one was that a candidate got
    /// before it went from the `asking` methods to others.
    pub(crate) fn granted(&self, facts: &Facts<'_>, asking: &HashSet<&str>) -> Vec<Option<bool>> {
        let ballots = || self.calls.iter().zip(&self.terms);
        let rivals: HashSet<_> =
            ballots().map(|(call, term)| (call.group, call.from, term)).collect();
        let shown = ballots()
            .map(|(call, term)| rivals.contains(&(call.group, call.to, term)).then_some(false));
        let mut shown: Vec<_> = shown.collect();
        let mut replies: Vec<_> = (0..self.calls.len())
            .filter(|at| self.calls[*at].reply.is_some() && shown[*at].is_none())
            .collect();
        replies.sort_by_key(|at| self.calls[*at].returned_at);
        let mut replies = replies.into_iter().peekable();
        // The last reply to each Raft since it has sent anything, and whether it has asked then.
        let (mut last, mut has_asked) = (HashMap::new(), HashMap::new());
        for call in &facts.calls {
            while let Some(at) = replies.next_if(|at| self.calls[*at].returned_at < call.sent_at) {
                last.insert(self.calls[at].raft, at);
            }
            let asks = asking.contains(call.method);
            let has_won = has_asked.insert(call.raft, asks) == Some(true) && !asks;
            if let Some(at) = last.remove(&call.raft).filter(|_| has_won) {
                shown[at] = Some(true);
            }
        }
        shown
    }
}
