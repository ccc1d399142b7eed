//! Chooses which field of an RPC message has a given role (`Part`), such as the term. Field names
//! suggest candidates, and the observed values decide between them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use raft_checkers::{Fields, Part, Reading, Value};

/// Maximum number of fields that are considered in a message. No real Raft message has more.
const MAX_FIELDS: usize = 64;

/// Counts the observations in a run that support or contradict a guess about a message field, such
/// as "this field is the term".
#[derive(Clone, Copy, Default)]
pub(crate) struct Evidence {
    first_agrees: Option<bool>,
    pub(crate) agree: usize,
    pub(crate) disagree: usize,
}

impl Evidence {
    pub(crate) fn add(&mut self, agrees: bool) {
        self.first_agrees.get_or_insert(agrees);
        *(if agrees { &mut self.agree } else { &mut self.disagree }) += 1;
    }

    /// Returns whether the observations contradict the guess about the field. This requires that
    /// the first observation and most observations disagree with the guess. A bug in the submission
    /// usually appears later or only occasionally, and must not change how a field is interpreted.
    pub(crate) fn contradicts(self) -> bool {
        self.first_agrees == Some(false) && self.disagree > self.agree
    }

    /// Returns whether the observations confirm the guess, even if the field's name gives no hint.
    /// The first observation must agree with the guess. At most one observation may disagree for
    /// every ten that agree.
    pub(crate) fn confirms(self) -> bool {
        self.first_agrees == Some(true) && 10 * self.disagree <= self.agree
    }
}

impl FromIterator<bool> for Evidence {
    fn from_iter<I: IntoIterator<Item = bool>>(observations: I) -> Self {
        let mut evidence = Self::default();
        observations.into_iter().for_each(|agrees| evidence.add(agrees));
        evidence
    }
}

pub(crate) fn contains_any(name: &str, substrings: &[&str]) -> bool {
    substrings.iter().any(|substring| name.contains(substring))
}

/// Ranks how strongly the name of the field at `path` suggests the role `part`. A lower value is a
/// stronger match. Returns `None` if the name does not suggest the role.
pub(crate) fn name_rank(part: Part, path: &str) -> Option<(usize, usize)> {
    let name = path.rsplit('.').next().unwrap_or(path);
    let is_index = contains_any(name, &["index", "idx"]);
    let is_term = name.contains("term");
    let is_about_entry =
        contains_any(path, &["log", "last", "pre", "snap", "entry", "conflict", "xterm"]);
    // A field called `term` in a nested struct is an entry's term only if the struct's name refers
    // to an entry, as in `prev.term`. In a header struct, it is the message's term.
    let is_in_header = contains_any(path, &["head", "args", "request", "reply", "base", "common"]);
    let is_about_entry =
        is_about_entry && !(is_in_header && path.matches('.').count() == 1 && name == "term");
    let is_about_commit = contains_any(name, &["commit", "appl"]);
    let has_hint = match part {
        Part::Term if is_about_entry => return None,
        Part::PrevTerm | Part::PrevIndex if path.contains("snap") => return None,
        Part::Term => is_term && !is_about_commit,
        Part::Candidate | Part::Leader => contains_any(name, &["leaderid", "candidateid", "from"]),
        Part::LastTerm | Part::PrevTerm | Part::IncludedTerm => {
            is_term && is_about_entry && !is_about_commit
        }
        Part::LastIndex | Part::PrevIndex | Part::IncludedIndex => is_index && !is_about_commit,
        Part::Commit => name.contains("commit") && !is_term,
        Part::Entries => contains_any(name, &["ent", "log"]),
        Part::EntryTerm => is_term,
        Part::Command => {
            contains_any(name, &["command", "cmd", "data", "content"])
                && !is_index
                && !name.contains("valid")
        }
        Part::Granted => contains_any(name, &["vote", "grant"]),
        Part::Success => contains_any(name, &["succ", "accept"]),
        _ => false,
    };
    // Rank a name that refers to the log, such as `CandidateLastLogIndex`, before a name such as
    // `CandidateIndex`.
    let hint_rank = usize::MAX - usize::from(is_about_entry && part == Part::LastIndex);
    let rank = part.rank(path).or(has_hint.then_some(hint_rank))?;
    Some((rank, path.matches('.').count()))
}

/// A message field that is being considered for a role, such as the term or the commit index.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) path: &'a str,
    /// Whether the field's name suggests the role that is being assigned.
    pub(crate) has_matching_name: bool,
    /// Whether the field has a standard name for the role, which is the name in Figure 2 of the
    /// Raft paper or a common variant of it. If so, a plausible but wrong value is treated as a
    /// bug, and the field keeps the role.
    pub(crate) has_paper_name: bool,
}

/// Assigns roles (`Part`), one at a time, to the fields of a set of messages of the same type.
pub(crate) struct FieldChooser<'a> {
    messages: Vec<&'a Fields<'a>>,
    /// The paths of the fields that have not been assigned a role yet.
    pub(crate) unassigned_paths: BTreeSet<&'a str>,
    /// The roles for which no field has been chosen yet.
    remaining_parts: Vec<Part>,
    /// Whether `messages` contains all messages of this type that will be parsed.
    is_whole_run: bool,
    pub(crate) reading: Reading,
}

impl<'a> FieldChooser<'a> {
    pub(crate) fn new(messages: Vec<&'a Fields<'a>>, parts: &[Part], is_whole_run: bool) -> Self {
        let paths = messages.iter().flat_map(|message| &message.0).map(|field| &*field.path);
        let unassigned_paths =
            paths.collect::<BTreeSet<_>>().into_iter().take(MAX_FIELDS).collect();
        Self {
            messages,
            unassigned_paths,
            remaining_parts: parts.to_vec(),
            is_whole_run,
            reading: Reading::default(),
        }
    }

    /// Chooses the field for the role `part` and returns its path, or `None` if no field fits
    /// unambiguously.
    ///
    /// `agrees` receives a candidate field, the index of a message and the field's value in that
    /// message. It returns whether the value fits the role, or `None` if the value gives no
    /// evidence.
    pub(crate) fn choose(
        &mut self,
        part: Part,
        agrees: impl Fn(Candidate<'_>, usize, &Value<'_>) -> Option<bool>,
    ) -> Option<&'a str> {
        self.remaining_parts.retain(|remaining| *remaining != part);
        let evidence = |path: &str, has_matching_name| -> Evidence {
            let values = self.messages.iter().map(|message| message.get(path)).enumerate();
            let candidate = Candidate {
                path,
                has_matching_name,
                has_paper_name: has_matching_name && part.rank(path).is_some(),
            };
            values.filter_map(|(index, value)| agrees(candidate, index, value?)).collect()
        };
        let paths_of_right_type =
            || self.unassigned_paths.iter().copied().filter(|path| self.has_type(part, path));
        let by_name = paths_of_right_type().filter_map(|path| {
            let (rank, evidence) = (name_rank(part, path)?, evidence(path, true));
            (!evidence.contradicts()).then_some(((rank, evidence.disagree), path))
        });
        let chosen = self.unique_best(by_name).or_else(|| {
            let is_best_for = |other: Part, path: &str| {
                let best = self
                    .unassigned_paths
                    .iter()
                    .filter_map(|other_path| name_rank(other, other_path))
                    .min();
                best.is_some() && name_rank(other, path) == best
            };
            let is_reserved =
                |path: &&str| self.remaining_parts.iter().any(|other| is_best_for(*other, path));
            let by_values =
                paths_of_right_type().filter(|path| !is_reserved(path)).filter_map(|path| {
                    let evidence = evidence(path, false);
                    evidence
                        .confirms()
                        .then_some(((evidence.disagree, Reverse(evidence.agree)), path))
                });
            self.unique_best(by_values)
        });
        self.assign(part, chosen);
        chosen
    }

    /// Assigns the role `part` to the field at `path`, or records that no field has the role. If
    /// there are no messages, records nothing, so that the role is later found by its standard
    /// names.
    pub(crate) fn assign(&mut self, part: Part, path: Option<&str>) {
        self.unassigned_paths.retain(|other_path| Some(*other_path) != path);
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

    /// Returns the field path with the lowest rank, or `None` if several fields share that rank.
    /// Fields that have equal values throughout the whole run are treated as one field.
    fn unique_best<R: Ord>(&self, ranked: impl Iterator<Item = (R, &'a str)>) -> Option<&'a str> {
        let mut by_rank = BTreeMap::<R, Vec<&str>>::new();
        ranked.for_each(|(rank, path)| by_rank.entry(rank).or_default().push(path));
        let (first, others) = by_rank.values().next()?.split_first()?;
        let is_equal = |other: &&str| {
            self.is_whole_run
                && self.messages.iter().all(|fields| fields.get(first) == fields.get(other))
        };
        others.iter().all(is_equal).then_some(*first)
    }
}
