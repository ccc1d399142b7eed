//! Which field of a method's messages plays a part: names propose, and the facts decide.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use raft_checkers::{Fields, Part, Reading, Value};

/// No message of a Raft has more fields.
const MOST_FIELDS: usize = 64;

/// The evidence in a run for and against one way to read a field.
#[derive(Clone, Copy, Default)]
pub(crate) struct Evidence {
    first: Option<bool>,
    pub(crate) agree: usize,
    pub(crate) disagree: usize,
}

impl Evidence {
    pub(crate) fn add(&mut self, agrees: bool) {
        self.first.get_or_insert(agrees);
        *(if agrees { &mut self.agree } else { &mut self.disagree }) += 1;
    }

    /// Whether the facts are against it from the first on. A bug shows later, or now and then, and
    /// must not change how a name is read.
    pub(crate) fn contradicts(self) -> bool {
        self.first == Some(false) && self.disagree > self.agree
    }

    /// Whether they are enough for a field that no name proposes.
    pub(crate) fn bears_out(self) -> bool {
        self.first == Some(true) && 10 * self.disagree <= self.agree
    }
}

impl FromIterator<bool> for Evidence {
    fn from_iter<I: IntoIterator<Item = bool>>(facts: I) -> Self {
        let mut evidence = Self::default();
        facts.into_iter().for_each(|agrees| evidence.add(agrees));
        evidence
    }
}

pub(crate) fn has_any(name: &str, pieces: &[&str]) -> bool {
    pieces.iter().any(|piece| name.contains(piece))
}

/// How strongly `path` proposes its field for `part`, the strongest first; none if it does not.
pub(crate) fn proposal(part: Part, path: &str) -> Option<(usize, usize)> {
    let name = path.rsplit('.').next().unwrap_or(path);
    let is_index = has_any(name, &["index", "idx"]);
    let is_term = name.contains("term");
    let of_entry = has_any(path, &["log", "last", "pre", "snap", "entry", "conflict", "xterm"]);
    // A plain `term` in a struct is an entry's only by that struct's own name, as in `prev.term`.
    let is_in_header = has_any(path, &["head", "args", "request", "reply", "base", "common"]);
    let of_entry = of_entry && !(is_in_header && path.matches('.').count() == 1 && name == "term");
    let of_commit = has_any(name, &["commit", "appl"]);
    let hints = match part {
        Part::Term if of_entry => return None,
        Part::PrevTerm | Part::PrevIndex if path.contains("snap") => return None,
        Part::Term => is_term && !of_commit,
        Part::Candidate | Part::Leader => has_any(name, &["leaderid", "candidateid", "from"]),
        Part::LastTerm | Part::PrevTerm | Part::IncludedTerm => is_term && of_entry && !of_commit,
        Part::LastIndex | Part::PrevIndex | Part::IncludedIndex => is_index && !of_commit,
        Part::Commit => name.contains("commit") && !is_term,
        Part::Entries => has_any(name, &["ent", "log"]),
        Part::EntryTerm => is_term,
        Part::Command => {
            has_any(name, &["command", "cmd", "data", "content"])
                && !is_index
                && !name.contains("valid")
        }
        Part::Granted => has_any(name, &["vote", "grant"]),
        Part::Success => has_any(name, &["succ", "accept"]),
        _ => false,
    };
    // `CandidateLastLogIndex` goes before `CandidateIndex`.
    let hinted = usize::MAX - usize::from(of_entry && part == Part::LastIndex);
    let rank = part.rank(path).or(hints.then_some(hinted))?;
    Some((rank, path.matches('.').count()))
}

/// A field that may play a part.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) path: &'a str,
    /// Whether its name proposes it.
    pub(crate) is_proposed: bool,
    /// Whether that name is Figure 2's. A wrong value of the right sort is then a bug.
    pub(crate) is_of_paper: bool,
}

/// Gives parts to the fields of equal messages, one part after the other.
pub(crate) struct Choice<'a> {
    messages: Vec<&'a Fields<'a>>,
    /// The paths of the fields that have no part yet.
    pub(crate) free: BTreeSet<&'a str>,
    /// The parts that no field has been chosen for.
    open: Vec<Part>,
    /// Whether the run has no other messages.
    is_whole: bool,
    pub(crate) reading: Reading,
}

impl<'a> Choice<'a> {
    pub(crate) fn new(messages: Vec<&'a Fields<'a>>, parts: &[Part], is_whole: bool) -> Self {
        let paths = messages.iter().flat_map(|message| &message.0).map(|field| &*field.path);
        let free = paths.collect::<BTreeSet<_>>().into_iter().take(MOST_FIELDS).collect();
        Self { messages, free, open: parts.to_vec(), is_whole, reading: Reading::default() }
    }

    /// Chooses the field for `part`. `agrees` says whether the facts bear out a candidate's value
    /// in the message at a place; none if they say nothing.
    pub(crate) fn choose(
        &mut self,
        part: Part,
        agrees: impl Fn(Candidate<'_>, usize, &Value<'_>) -> Option<bool>,
    ) -> Option<&'a str> {
        self.open.retain(|open| *open != part);
        let evidence = |path: &str, is_proposed| -> Evidence {
            let values = self.messages.iter().map(|message| message.get(path)).enumerate();
            let candidate = Candidate {
                path,
                is_proposed,
                is_of_paper: is_proposed && part.rank(path).is_some(),
            };
            values.filter_map(|(place, value)| agrees(candidate, place, value?)).collect()
        };
        let typed = || self.free.iter().copied().filter(|path| self.has_type(part, path));
        let proposed = typed().filter_map(|path| {
            let (rank, evidence) = (proposal(part, path)?, evidence(path, true));
            (!evidence.contradicts()).then_some(((rank, evidence.disagree), path))
        });
        let chosen = self.only_best(proposed).or_else(|| {
            let is_best_for = |other: Part, path: &str| {
                let best = self.free.iter().filter_map(|free| proposal(other, free)).min();
                best.is_some() && proposal(other, path) == best
            };
            let is_spoken_for =
                |path: &&str| self.open.iter().any(|other| is_best_for(*other, path));
            let fitting = typed().filter(|path| !is_spoken_for(path)).filter_map(|path| {
                let evidence = evidence(path, false);
                evidence.bears_out().then_some(((evidence.disagree, Reverse(evidence.agree)), path))
            });
            self.only_best(fitting)
        });
        self.give(part, chosen);
        chosen
    }

    /// Gives `part` to the field at `path`, or to none. Without messages, it keeps its usual names.
    pub(crate) fn give(&mut self, part: Part, path: Option<&str>) {
        self.free.retain(|free| Some(*free) != path);
        if !self.messages.is_empty() {
            self.reading.paths.insert(part, path.map(str::to_owned));
        }
    }

    fn has_type(&self, part: Part, path: &str) -> bool {
        self.messages.iter().filter_map(|message| message.get(path)).any(|value| match part {
            Part::Entries => matches!(value, Value::List(_)),
            Part::Command => value.hash().is_some(),
            _ => value.number().is_some(),
        })
    }

    /// The path of the lowest rank, unless another has that rank too. Fields that are equal
    /// throughout the run count as one.
    fn only_best<R: Ord>(&self, ranked: impl Iterator<Item = (R, &'a str)>) -> Option<&'a str> {
        let mut by_rank = BTreeMap::<R, Vec<&str>>::new();
        ranked.for_each(|(rank, path)| by_rank.entry(rank).or_default().push(path));
        let (first, others) = by_rank.values().next()?.split_first()?;
        let is_equal = |other: &&str| {
            self.is_whole
                && self.messages.iter().all(|fields| fields.get(first) == fields.get(other))
        };
        others.iter().all(is_equal).then_some(*first)
    }
}
