//! Infers a dialect from the facts of a run: what `Start` returned, what was applied, who then led,
//! and the other messages.
//!
//! The first few thousand messages of each run decide:
//!
//! | what | is known by |
//! | --- | --- |
//! | the vote, and a pre-vote | the order in which a server sent them before it led |
//! | the term, also in the results of `GetState` | the terms in which leaders stood for election |
//! | an entry's index and term, the first index | the first, empty logs, and `Start`'s results |
//! | the commit index, and from where it counts | the first heartbeat, and what leaders applied |
//! | the flag, number or text that says yes | who then led, and what a leader sent next |
//!
//! A field with a name of Figure 2 keeps its meaning if its values are of the right sort, so a term
//! that is off by one is a bug. Any other name is dropped if the values contradict it from the
//! first message on. A field with an unknown name is read if it fits better than all others.

use std::collections::{BTreeMap, HashMap, HashSet};

use raft_checkers::{
    APPEND_ENTRIES, Field, Fields, INSTALL_SNAPSHOT, List, PRE_VOTE, Part, REQUEST_VOTE, Reading,
    ServerId, Value,
};

use crate::choice::{Choice, has_any};
use crate::dialect::{Dialect, Method, Start};
use crate::methods::{self, Methods};
use crate::pre_votes::real_vote;
use crate::results;
use crate::sample::{Answer, Call, Facts};
use crate::verdicts::{self, Requests};

/// One of a method's first so many requests names no entry.
const FIRST_CALLS: usize = 32;

pub(crate) fn infer(facts: &Facts<'_>) -> Dialect {
    let methods = methods::of(facts);
    let mut known = Known::new(facts, &methods);
    let mut dialect = Dialect { start: known.start.clone(), ..Dialect::default() };
    dialect.methods.extend(methods.keys().map(|name| ((*name).to_owned(), None)));
    // Each kind is judged by those before it.
    for kind in [REQUEST_VOTE, PRE_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT] {
        for (name, used) in methods.iter().filter(|(_, used)| used.kind == Some(kind)) {
            dialect.methods.insert((*name).to_owned(), Some(known.method(kind, &used.calls)));
        }
    }
    // Vote requests may all come before the first entry, and then cannot show this.
    if known.skips_zero {
        for method in dialect.methods.values_mut().flatten() {
            method.request.offset = method.request.offset.min(0);
        }
    }
    (dialect.offset, dialect.state_term) = (known.offset, results::state_term(facts, &known.stood));
    dialect.renumbers = known.renumbers;
    dialect
}

/// Reads a method that the sample did not have, by the names in one `request`.
pub(crate) fn by_names(kind: &'static str, request: &Fields<'_>, offset: i128) -> Method {
    let (first, second) = parts(kind);
    let mut choice = Choice::new(vec![request], &[first, second].concat(), false);
    for part in [first, second].concat() {
        choice.choose(part, |_, _, _| None);
    }
    choice.reading.offset = offset;
    choice.reading.commit_offset = offset;
    let (request, reply) = (choice.reading, Reading::default());
    Method { kind, request, reply, snapshot: None, has_term_of_nothing: false }
}

/// The parts of a request of this kind: its sender and term, the term and the index of the entry
/// that it names, and then the rest.
fn parts(kind: &str) -> (&'static [Part], &'static [Part]) {
    match kind {
        APPEND_ENTRIES => (
            &[Part::Leader, Part::Term, Part::PrevTerm, Part::PrevIndex],
            &[Part::Entries, Part::Commit],
        ),
        INSTALL_SNAPSHOT => {
            (&[Part::Leader, Part::Term, Part::IncludedTerm, Part::IncludedIndex], &[])
        }
        _ => (&[Part::Candidate, Part::Term, Part::LastTerm, Part::LastIndex], &[]),
    }
}

fn number(fields: &Fields<'_>, path: Option<&str>) -> Option<i128> {
    fields.get(path?)?.number()
}

/// An `index` as the checkers count it. -1 never names an entry.
fn counted(index: i128, offset: i128) -> i128 {
    if index == -1 { 0 } else { index + offset }
}

fn list<'a>(fields: &'a Fields<'a>, path: Option<&str>) -> Option<&'a List<'a>> {
    match fields.get(path?)? {
        Value::List(list) if list.length > 0 => Some(list),
        _ => None,
    }
}

/// The facts, and what has been concluded from them.
struct Known<'a> {
    facts: &'a Facts<'a>,
    start: Start,
    /// The methods that ask for votes or pre-votes.
    asking: HashSet<&'a str>,
    /// The indices and terms that `Start` has returned, and the commands that it was given.
    places: HashSet<(i128, i128)>,
    /// Each has its index, unless it got several.
    commands: HashMap<u64, Option<i128>>,
    /// The terms in which each Raft has asked for votes or led, and those of all requests.
    stood: HashSet<(u64, i128)>,
    terms: HashSet<i128>,
    /// The offset of indices, as the last method showed it.
    offset: i128,
    /// Whether an empty log has the index -1, although the first entry has 1.
    skips_zero: bool,
    renumbers: bool,
    /// The index before the entries of each AppendEntries, by sender, receiver and moment.
    continued: BTreeMap<(u64, ServerId, usize), i128>,
}

impl<'a> Known<'a> {
    fn new(facts: &'a Facts<'a>, methods: &Methods<'a>) -> Self {
        let start = results::start(facts);
        let started =
            || facts.answers.iter().filter(|answer| answer.leads && answer.method == start.method);
        let place = |answer: &Answer<'_>| {
            let result = |is_second: bool| *answer.numbers.get(usize::from(is_second))?;
            result(start.is_term_first).zip(result(!start.is_term_first))
        };
        let mut commands = HashMap::new();
        for (command, answer) in started().filter_map(|answer| Some((answer.command?, answer))) {
            let index = place(answer).map(|(index, _)| index);
            commands.entry(command).and_modify(|known| *known = None).or_insert(index);
        }
        let asking = methods.iter().filter(|(_, used)| used.asks());
        Self {
            facts,
            asking: asking.map(|(name, _)| *name).collect(),
            places: started().filter_map(place).collect(),
            commands,
            start,
            stood: HashSet::new(),
            terms: HashSet::new(),
            offset: 0,
            skips_zero: false,
            renumbers: false,
            continued: BTreeMap::new(),
        }
    }

    fn method(&mut self, kind: &'static str, calls: &[&Call<'_>]) -> Method {
        let (first, second) = parts(kind);
        let requests = calls.iter().map(|call| &call.request).collect();
        let mut choice = Choice::new(requests, &[first, second].concat(), self.facts.is_whole);
        // The sender is known, so its field is only set aside.
        choice.choose(first[0], |_, _, _| None);
        let term = self.term(&mut choice, kind, calls);
        let terms: Vec<_> = calls.iter().map(|call| number(&call.request, term)).collect();
        // A leader may be wrong about its term, and is then wrong in `GetState`, too.
        if matches!(kind, REQUEST_VOTE | APPEND_ENTRIES) {
            let stood = calls.iter().zip(&terms);
            self.stood.extend(stood.filter_map(|(call, term)| Some((call.raft, (*term)?))));
        }
        self.terms.extend(terms.iter().flatten());
        let entries = second.first().and_then(|part| {
            choice.choose(*part, |field, _, value| match value {
                Value::List(list) => {
                    Some(field.is_proposed || list.length == 0 || list.columns.len() > 1)
                }
                _ => None,
            })
        });
        let lengths = calls.iter().map(|call| {
            list(&call.request, entries).map_or(0, |list| list.length.try_into().unwrap_or(0))
        });
        let started_after = calls.iter().map(|call| {
            let list = list(&call.request, entries)?;
            let mut cells = list.columns.iter().filter_map(|column| column.values.last()?.hash());
            let last = cells.find_map(|hash| *self.commands.get(&hash)?)?;
            Some(last - i128::try_from(list.length).ok()?)
        });
        let started_after = started_after.collect();
        let mut requests = Requests {
            calls,
            terms,
            indices: Vec::new(),
            started_after,
            lengths: lengths.collect(),
        };
        let has_term_of_nothing = self.place(&mut choice, kind, &mut requests);
        match kind {
            APPEND_ENTRIES => {
                self.commit(&mut choice, calls);
                choice.reading.paths.append(&mut self.entry(entries, &requests).paths);
                let command = choice.reading.paths.get(&Part::Command).and_then(Option::as_deref);
                let keys = calls.iter().map(|call| (call.raft, call.to, call.sent_at));
                self.continued.extend(
                    keys.zip(&requests.indices).filter_map(|(key, prev)| Some((key, (*prev)?))),
                );
                self.renumbers |= self.renumbers(&requests, entries, command);
            }
            REQUEST_VOTE => choice.reading.real_vote = real_vote(self.facts, calls, &choice.free),
            _ => {}
        }
        let unplaced = calls.iter().zip(&requests.indices).filter(|(_, index)| index.is_none());
        let has_snapshot = |call: &&Call<'_>| {
            call.request
                .0
                .iter()
                .any(|field| field.path.contains("snap") && field.value.number().is_some())
        };
        let snapshots: Vec<_> = unplaced.map(|(call, _)| *call).filter(has_snapshot).collect();
        let snapshot = (kind == APPEND_ENTRIES && (1..calls.len()).contains(&snapshots.len()))
            .then(|| self.method(INSTALL_SNAPSHOT, &snapshots).request);
        let reply = self.reply(kind, &requests);
        Method { kind, reply, request: choice.reading, snapshot, has_term_of_nothing }
    }

    /// A leader has asked for votes in its term, and sends everything else in such a term.
    fn term<'c>(
        &self,
        choice: &mut Choice<'c>,
        kind: &str,
        calls: &[&Call<'_>],
    ) -> Option<&'c str> {
        let mut led = HashSet::new();
        for answer in self.facts.answers.iter().filter(|answer| answer.leads) {
            let numbers = answer.numbers.iter().flatten().skip(answer.command.iter().len());
            led.extend(numbers.map(|number| (answer.raft, *number)));
        }
        let leads = matches!(kind, APPEND_ENTRIES | INSTALL_SNAPSHOT) && !self.stood.is_empty();
        choice.choose(Part::Term, |field, at, value| {
            let (call, term) = (calls[at], value.number()?);
            // A counter differs between the requests of one round.
            let before =
                calls[..at].last().filter(|last| last.raft == call.raft && last.to < call.to);
            let counts = before.is_some_and(|last| last.request.get(field.path) != Some(value));
            match () {
                // The first snapshot comes late, when bugs may show already.
                () if kind == INSTALL_SNAPSHOT && field.is_proposed => None,
                () if leads && field.is_of_paper => {
                    let has_stood = |term| self.stood.contains(&(call.raft, term));
                    Some((term - 1..=term + 1).any(has_stood) || led.contains(&(call.raft, term)))
                }
                () if leads => Some(self.stood.contains(&(call.raft, term))),
                () if term < 1 || counts && !field.is_proposed => Some(false),
                () => (at == 0 || led.contains(&(call.raft, term))).then_some(true),
            }
        })
    }

    /// The first requests name no entry, and so show the index of nothing. Later ones name entries
    /// that `Start` has made. Returns whether even the first ones name a term.
    fn place(&mut self, choice: &mut Choice<'_>, kind: &str, requests: &mut Requests<'_>) -> bool {
        let (calls, (parts, _)) = (requests.calls, parts(kind));
        let term = choice.choose(parts[2], |field, at, value| {
            let term = value.number()?;
            if let Some(index) = requests.started_after[at].filter(|_| !field.is_proposed) {
                return Some(if index == 0 {
                    term <= 0
                } else {
                    self.places.contains(&(index, term))
                });
            }
            Some(match kind {
                // A snapshot with a wrong term is a common bug, also from the first one on.
                INSTALL_SNAPSHOT => field.is_proposed || self.terms.contains(&term),
                _ if term <= 0 => kind == APPEND_ENTRIES || calls[at].applied == 0,
                _ if field.is_of_paper => self.is_about_a_term(term),
                APPEND_ENTRIES => term <= requests.terms[at]? && self.terms.contains(&term),
                _ => term < requests.terms[at]? && self.terms.contains(&term),
            })
        });
        let term_at = |at: usize| number(&calls[at].request, term);
        // A heartbeat may not be filled in.
        let empty = (0..calls.len()).filter(|at| term_at(*at).is_some_and(|term| term <= 0));
        let empty = empty.min_by_key(|at| requests.lengths[*at] == 0);
        let has_term_of_nothing = kind != INSTALL_SNAPSHOT && term.is_some() && empty.is_none();
        let offset = |path: &str| {
            let index = |at: usize| number(&calls[at].request, Some(path));
            if kind == INSTALL_SNAPSHOT {
                let is_taken = |offset: &i128| {
                    index(0).is_some_and(|index| self.facts.snapshots.contains(&(index + offset)))
                };
                let taken = [self.offset, 0].into_iter().find(is_taken);
                return taken.filter(|_| !self.renumbers).unwrap_or(self.offset);
            }
            let least = || {
                (0..calls.len().min(FIRST_CALLS))
                    .filter_map(index)
                    .min()
                    .filter(|_| has_term_of_nothing)
            };
            let nothing = empty.and_then(index).or_else(least);
            // Some say -1 for an empty log, and still count entries from 1.
            let named = || (0..calls.len()).filter_map(|at| index(at).zip(term_at(at)));
            let started = |offset| {
                named()
                    .filter(|(index, term)| self.places.contains(&(index + offset, *term)))
                    .count()
            };
            let has_zero = named().any(|(index, term)| index == 0 && term > 0);
            if nothing == Some(-1) && !has_zero && started(0) > started(1) {
                return 0;
            }
            nothing.map_or(self.offset, |nothing| (-nothing).clamp(-1, 1))
        };
        let offsets: HashMap<_, _> = choice.free.iter().map(|path| (*path, offset(path))).collect();
        let index = choice.choose(parts[3], |field, at, value| {
            let (index, term) = (counted(value.number()?, offsets[field.path]), term_at(at)?);
            match () {
                // Such a field counts commands, and may equal an index of the log by chance.
                () if self.renumbers && has_any(field.path, &["command", "cmd"]) => Some(false),
                // `Start` counts in another way, but a leader goes on after its snapshot.
                () if self.renumbers && kind == INSTALL_SNAPSHOT => {
                    let Call { raft, to, returned_at, reply: Some(_), .. } = *calls[at] else {
                        return None;
                    };
                    let mut later =
                        self.continued.range((raft, to, returned_at)..=(raft, to, usize::MAX));
                    Some(*later.next()?.1 == index)
                }
                () if !field.is_proposed
                    && requests.started_after[at].is_some_and(|after| after != index) =>
                {
                    Some(false)
                }
                () if term <= 0 && kind != INSTALL_SNAPSHOT => Some(index == 0),
                () if self.places.contains(&(index, term)) => Some(true),
                // The entry may be a blank one.
                () => (!field.is_proposed).then_some(false),
            }
        });
        let offset = index.map_or(self.offset, |path| offsets[path]);
        let nothing = empty.and_then(|at| number(&calls[at].request, index));
        self.skips_zero |= kind == APPEND_ENTRIES && offset == 0 && nothing == Some(-1);
        requests.indices =
            calls.iter().map(|call| Some(counted(number(&call.request, index)?, offset))).collect();
        choice.reading.offset = offset;
        if matches!(kind, REQUEST_VOTE | APPEND_ENTRIES) {
            self.offset = offset;
        }
        has_term_of_nothing
    }

    /// Whether `number` is a term of the run, or off by one.
    fn is_about_a_term(&self, number: i128) -> bool {
        (number - 1..=number + 1).any(|term| self.terms.contains(&term))
    }

    /// The first heartbeat commits nothing, and later ones mostly what their leader has applied.
    fn commit(&self, choice: &mut Choice<'_>, calls: &[&Call<'_>]) {
        let most = self.facts.applied.iter().map(|(index, _)| *index).max().unwrap_or(0);
        let counting = |path: &str| {
            let commit = |call: &Call<'_>| number(&call.request, Some(path));
            let first = calls.iter().find_map(|call| commit(call)).unwrap_or(0);
            let agreeing = |offset: &i128| {
                let applying = calls.iter().filter(|call| call.applied > 0);
                applying.filter(|call| commit(call) == Some(call.applied - offset)).count()
            };
            let offsets = [self.offset, (-first).clamp(-1, 1)];
            let offset = offsets.into_iter().max_by_key(agreeing).unwrap_or(0);
            // A leader that calls its whole log committed has a bug, and no dialect.
            let is_hasty = Part::Commit.rank(path).is_some()
                && self.places.iter().any(|(index, _)| *index == first);
            (offset, first + offset <= 0 || is_hasty)
        };
        let countings: HashMap<_, _> =
            choice.free.iter().map(|path| (*path, counting(path))).collect();
        let chosen = choice.choose(Part::Commit, |field, at, value| {
            let (offset, begins_empty) = countings[field.path];
            let commit = (value.number()? + offset).max(0);
            Some(
                begins_empty && (field.is_proposed || (calls[at].applied..=most).contains(&commit)),
            )
        });
        choice.reading.commit_offset = chosen.map_or(0, |path| countings[path].0);
    }

    /// An entry has a command that was started, and a term no later than its request's.
    fn entry(&self, entries: Option<&str>, requests: &Requests<'_>) -> Reading {
        let last = |(call, term): (&&'_ Call<'_>, &Option<i128>)| {
            let columns = list(&call.request, entries)?.columns.iter().filter_map(|column| {
                Some(Field { path: column.name.clone(), value: column.values.last()?.kept() })
            });
            Some((Fields(columns.collect()), *term))
        };
        let rows: Vec<_> = requests.calls.iter().zip(&requests.terms).filter_map(last).collect();
        let parts = [Part::Command, Part::EntryTerm];
        let mut choice =
            Choice::new(rows.iter().map(|(row, _)| row).collect(), &parts, self.facts.is_whole);
        choice.choose(Part::Command, |field, _, value| {
            // An entry may be blank. But an inner field may be a mere piece of the command.
            let is_started = self.commands.contains_key(&value.hash()?);
            let is_piece = field.path.contains('.') && *value != Value::Nothing;
            (is_started || is_piece).then_some(is_started)
        });
        choice.choose(Part::EntryTerm, |field, at, value| {
            let term = value.number()?;
            if field.is_of_paper && !field.path.contains('.') {
                return Some(self.is_about_a_term(term));
            }
            Some(term <= rows[at].1? && self.terms.contains(&term))
        });
        choice.reading
    }

    /// Whether there are entries that no client has started, and commands are applied at other
    /// indices than they are sent with. Testers want their first command at index 1.
    fn renumbers(
        &self,
        requests: &Requests<'_>,
        entries: Option<&str>,
        command: Option<&str>,
    ) -> bool {
        let mut sent = HashSet::new();
        for (call, prev) in requests.calls.iter().zip(&requests.indices) {
            let columns = list(&call.request, entries).into_iter().flat_map(|list| &list.columns);
            let commands = columns.filter(|column| Some(&*column.name) == command);
            let hashes = commands.flat_map(|column| &column.values).filter_map(Value::hash);
            sent.extend(prev.iter().flat_map(|prev| prev + 1..).zip(hashes));
        }
        sent.iter().any(|(_, hash)| !self.commands.contains_key(hash))
            && !self.facts.applied.is_subset(&sent)
    }

    fn reply(&self, kind: &str, requests: &Requests<'_>) -> Reading {
        let answered = requests.calls.iter().enumerate();
        let (places, replies): (Vec<_>, Vec<_>) =
            answered.filter_map(|(at, call)| Some((at, call.reply.as_ref()?))).unzip();
        let mut choice = Choice::new(replies.clone(), &[], self.facts.is_whole);
        let term = choice.choose(Part::Term, |field, at, value| {
            let (term, asked) = (value.number()?, requests.terms[places[at]]?);
            // Some answer with the term that they had before.
            (term >= asked || !field.is_proposed)
                .then(|| term >= asked && self.terms.contains(&term))
        });
        let (part, shown) = match kind {
            APPEND_ENTRIES => (Part::Success, requests.accepted(self.facts)),
            INSTALL_SNAPSHOT => return choice.reading,
            _ => (Part::Granted, requests.granted(self.facts, &self.asking)),
        };
        let judged = places.iter().zip(replies).map(|(at, reply)| {
            let is_late = number(reply, term)
                .zip(requests.terms[*at])
                .is_some_and(|(now, asked)| now > asked);
            (reply, if is_late { Some(false) } else { shown[*at] })
        });
        verdicts::choose(&mut choice, part, &judged.collect::<Vec<_>>(), self.facts.is_whole);
        choice.reading
    }
}
