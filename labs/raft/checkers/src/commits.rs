//! The committed entries (§5.3, §5.4.2).
//!
//! An entry *can be committed* once a majority has acknowledged, to the leader of a term, a log
//! that goes through it up to an entry of that term. This is found from the acknowledgements alone;
//! the leader itself counts with what it has sent. If all hold an entry, its term does not matter.
//! An entry *is committed* once somebody says so, who must be able to: the leader by its commit
//! index, or a server by applying. A leader may send an entry before it has stored it, so its own
//! copy in a majority does not prove that the entry is committed.

use crate::{Command, LogIndex, ServerId, Term};
use raft_trace::Property::{CommitRule, NoGaps, StateMachineSafety};

use super::Checkers;
use super::history::{EventKind, Moment};
use super::server::{Leader, Shown};
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, EntrySeen, Position};
use protocol::cluster::name_servers;

/// An entry that can be committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CommittableEntry {
    term: Term,
    command: u64,
    /// How many of the entries up to this one may be blank.
    blanks: LogIndex,
}

/// The committed part of the log.
#[derive(Debug, Default)]
pub(crate) struct Commits {
    /// Entries that can be committed; the first has index 1.
    possible: Vec<CommittableEntry>,
    /// The term of the leader to whom the last of them was acknowledged.
    acknowledged_in: Term,
    /// The majorities that hold these entries, in order of their ends.
    majorities: Vec<Majority>,
    /// For each entry that is committed, a term in or before which that happened.
    said_in: Vec<Term>,
}

/// A majority that holds a part of the entries that can be committed.
#[derive(Debug)]
struct Majority {
    /// The last index of that part; it begins after the majority before.
    to: LogIndex,
    /// The servers of the majority, each with what it has acknowledged, or shown as the leader.
    holders: Vec<Moment>,
}

impl Commits {
    /// The last index that can be committed.
    pub(crate) fn possible_to(&self) -> LogIndex {
        self.possible.len() as LogIndex
    }

    /// The last entry that was committed before `term`.
    pub(crate) fn before(&self, term: Term) -> Position {
        let index = match self.said_in.last() {
            Some(last) if *last < term => self.said_in.len(),
            _ => self.said_in.partition_point(|said| *said < term),
        };
        match index.checked_sub(1).and_then(|slot| self.possible.get(slot)) {
            Some(entry) => Position { index: index as LogIndex, term: entry.term },
            None => Position::default(),
        }
    }

    /// The terms of the entries that can be committed.
    #[cfg(test)]
    pub(crate) fn terms(&self) -> Vec<Term> {
        self.possible.iter().map(|entry| entry.term).collect()
    }

    /// The hash of the command that can be committed at `index`.
    pub(crate) fn command_at(&self, index: LogIndex) -> Option<u64> {
        self.at(index).map(|entry| entry.command)
    }

    /// How many of the entries up to `index` may be blank; 0 beyond those that can be committed.
    pub(crate) fn blanks_to(&self, index: LogIndex) -> LogIndex {
        self.at(index).map_or(0, |entry| entry.blanks)
    }

    /// The term of the entry that can be committed at `index`.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.at(index).map(|entry| entry.term)
    }

    fn at(&self, index: LogIndex) -> Option<CommittableEntry> {
        self.possible.get(index.checked_sub(1)? as usize).copied()
    }

    /// Whether a majority that holds a log up to `end`, an entry of its leader's own term, says
    /// more than is known.
    ///
    /// A later leader has all that was committed before its term (§5.4). So what could be committed
    /// and is not in its log never was, however long it is; and what only an older leader could
    /// commit, and is not in what is known, never will be.
    fn is_news(&self, end: Position) -> bool {
        (end.term, end.index) > (self.acknowledged_in, self.possible_to())
    }

    /// Replaces the entries after index `kept`, which can be committed no more, with `entries`,
    /// which `holders` hold. They come last first, each with whether it may be blank.
    fn replace(&mut self, kept: LogIndex, entries: Vec<(EntrySeen, bool)>, holders: Vec<Moment>) {
        self.possible.truncate(kept as usize);
        let mut blanks = self.blanks_to(kept);
        for (EntrySeen { term, command }, may_be_blank) in entries.into_iter().rev() {
            blanks += LogIndex::from(may_be_blank);
            self.possible.push(CommittableEntry { term, command, blanks });
        }
        for majority in &mut self.majorities {
            majority.to = majority.to.min(kept);
        }
        self.majorities.push(Majority { to: self.possible_to(), holders });
        let mut end = 0;
        self.majorities.retain(|majority| majority.to > std::mem::replace(&mut end, majority.to));
    }

    /// The majority by which `index` can be committed.
    pub(crate) fn majority_of(&self, index: LogIndex) -> &[Moment] {
        let first = self.majorities.partition_point(|majority| majority.to < index);
        self.majorities.get(first).map_or(&[], |majority| &majority.holders)
    }

    /// Everything up to `index` is committed, by a leader of `term` or an earlier one.
    fn said(&mut self, index: LogIndex, term: Term) {
        let index = index.min(self.possible_to()) as usize;
        if self.said_in.len() < index {
            self.said_in.resize(index, term);
        }
    }
}

impl Leader {
    /// The log that each server holds, by what it has acknowledged; the leader by what it has
    /// shown.
    fn held(&self) -> Vec<Shown> {
        let mut held = self.acknowledged.clone();
        held[self.server] = self.log;
        held
    }

    /// Those who hold the log of this leader of `term` up to `index`, and when they said so.
    fn holders(&self, term: Term, index: LogIndex) -> Vec<Moment> {
        let moment = |(server, Shown { end: last, at })| {
            let what = match self.server {
                leader if leader == server => EventKind::Shows { term, last },
                leader => EventKind::Acknowledges { term, leader, last },
            };
            Moment { at, server, what }
        };
        let held = self.held().into_iter().enumerate();
        held.filter(|(_, shown)| shown.end.index >= index).map(moment).collect()
    }
}

impl Checkers {
    /// Whether the votes that elect leaders travel where they are seen.
    pub(crate) fn sees_votes(&self) -> bool {
        self.tapped && self.servers.len() > 1 && self.coverage.sees_votes()
    }

    /// Whether the entries that servers hold and commit travel where they are seen.
    pub(crate) fn sees_entries(&self) -> bool {
        self.tapped && self.servers.len() > 1 && self.coverage.sees_entries()
    }

    /// Whether both do.
    pub(crate) fn sees_all(&self) -> bool {
        self.sees_votes() && self.sees_entries()
    }

    /// Whether anybody has said that `index` is committed, or has applied it.
    pub(crate) fn is_said(&self, index: LogIndex) -> bool {
        index <= self.commits.said_in.len() as LogIndex
    }

    /// `follower` has acknowledged to the leader of `term` a log that ends in `last`.
    pub(crate) fn acknowledged(&mut self, follower: ServerId, term: Term, last: Position) {
        let majority = self.majority();
        let Some(leader) = self.leaders.get_mut(&term) else { return };
        leader.acknowledged[follower].grow(last, self.history.now);
        if !self.commits.is_news(Position { index: last.index, term }) {
            return;
        }
        let held = leader.held();
        let mut matched: Vec<LogIndex> = held.iter().map(|shown| shown.end.index).collect();
        matched.sort_unstable();
        let index = matched[matched.len() - majority];
        let end = Position { index, term };
        // Terms do not decrease along a log, so an older term here means that none of the leader's
        // own entries is on a majority. Only this leader makes entries of its term; what it has
        // sent between this one and its last may not have left yet.
        if self.chain.command(end).is_some() && self.commits.is_news(end) {
            let holders = leader.holders(term, index);
            self.can_commit(term, end, holders);
            return;
        }
        // No later leader can lack an entry that every server holds, whatever its term (§5.4.2).
        let index = matched[0];
        if let Some(own) = self.chain.term_at(leader.log.end, index)
            && index > 0
            && self.commits.term_at(index) != Some(own)
        {
            let holders = leader.holders(term, index);
            self.can_commit(term, Position { index, term: own }, holders);
        }
    }

    /// Everything up to `end` can be committed, since `holders` hold it in `term`.
    fn can_commit(&mut self, term: Term, end: Position, holders: Vec<Moment>) {
        let mut entries = Vec::new();
        let mut place = end;
        while place.index > 0 && self.commits.at(place.index).map(|e| e.term) != Some(place.term) {
            let (Some(command), Some(before)) =
                (self.chain.command(place), self.chain.before(place))
            else {
                return;
            };
            let entry = EntrySeen { term: place.term, command };
            entries.push((entry, self.may_be_blank(command)));
            place = before;
        }
        // What could be committed and was not may be overwritten: its leader may have lost its own
        // copy, which counts here, in a crash.
        if place.index >= self.commits.said_in.len() as LogIndex {
            self.commits.replace(place.index, entries, holders);
            self.commits.acknowledged_in = term;
        }
    }

    /// Whether `index` cannot be committed by the messages that were read, but may be by others.
    pub(crate) fn is_hidden_commit(&mut self, index: LogIndex) -> bool {
        index > self.commits.possible_to() && self.excuses_commit(index)
    }

    /// A leader says in an AppendEntries up to where the log is committed.
    pub(crate) fn claims(&mut self, server: ServerId, append: &Append) -> SafetyResult {
        if !self.sees_entries() || append.commit == 0 || self.is_hidden_commit(append.commit) {
            return Ok(());
        }
        self.coverage.count(CommitRule);
        let (commit, term) = (append.commit, append.term);
        self.may_count_itself(server, commit);
        if commit > self.commits.said_in.len() as LogIndex {
            self.history.add(server, EventKind::Claims { term, commit });
        }
        let who = || {
            format!("server {server}, leader of term {term}, says that index {commit} is committed")
        };
        if commit > self.commits.possible_to() {
            return Err(self.uncommitted(who(), commit).servers([server]).terms([term]));
        }
        if commit > self.servers[server].commit_heard {
            return Err(self.unheard(who(), server, CommitRule).index(commit).terms([term]));
        }
        self.commits.said(commit, term);
        let told = &mut self.servers[server].commit_told;
        *told = (*told).max(commit);
        let later: Vec<Term> = self.leaders.range(term + 1..).map(|(later, _)| *later).collect();
        later.into_iter().try_for_each(|later| self.is_complete(later))
    }

    /// A state machine applies `command`.
    pub(crate) fn applies(
        &mut self,
        server: ServerId,
        index: LogIndex,
        command: Command<'_>,
    ) -> SafetyResult {
        self.coverage.count(NoGaps);
        self.coverage.count(StateMachineSafety);
        self.history.add(server, EventKind::Applies { index });
        if !self.sees_entries() {
            return Ok(());
        }
        self.may_count_itself(server, index);
        let mut own = self.entry_applied(index, command.hash);
        if own.is_none() && self.may_have_counted(server, index, command.hash) {
            own = self.entry_applied(index, command.hash);
        }
        let Some(index) = own else {
            return self.applies_no_entry(server, index, command);
        };
        self.may_count_itself(server, index);
        self.coverage.count(CommitRule);
        let Some(entry) = self.commits.at(index) else { return Ok(()) };
        let place = Position { index, term: entry.term };
        self.was_brought(server, place, Command { hash: entry.command, ..command })?;
        self.has_heard_of_commit(server, index)?;
        let latest = self.leaders.last_key_value().map_or(entry.term, |(term, _)| *term);
        self.commits.said(index, latest);
        Ok(())
    }

    /// A state machine applies a `command` that cannot be committed at `index`.
    fn applies_no_entry(
        &mut self,
        server: ServerId,
        index: LogIndex,
        command: Command<'_>,
    ) -> SafetyResult {
        if self.excuses_commit(index) {
            return Ok(());
        }
        self.coverage.count(CommitRule);
        let Some(term) = self.commits.term_at(index) else {
            let follows = self.leaders.values().next_back().is_some_and(|of| of.server != server);
            let who = if follows && index > self.servers[server].commit_heard {
                format!(
                    "server {server}, a follower, applies index {index} before any leader has said \
                     that it is committed"
                )
            } else {
                format!("server {server} applies index {index}")
            };
            return Err(self.uncommitted(who, index).servers([server]));
        };
        let message = format!(
            "server {server} applies {command} at index {index}; a majority holds another command \
             there, in an entry of term {term}"
        );
        Err(Violation::new(StateMachineSafety, message)
            .servers([server])
            .terms([term])
            .index(index))
    }

    /// Somebody takes `index` as committed, which it cannot be: says what is wanting, by what the
    /// latest leader could know.
    pub(crate) fn uncommitted(&self, who: String, index: LogIndex) -> Violation {
        let why = self.leaders.iter().next_back().map_or_else(
            || "nobody has led yet".to_owned(),
            |(term, leader)| self.is_wanting(*term, leader, index),
        );
        Violation::new(CommitRule, format!("{who}; {why}")).index(index)
    }

    fn is_wanting(&self, term: Term, leader: &Leader, index: LogIndex) -> String {
        let holds =
            |(server, shown): (ServerId, Shown)| (shown.end.index >= index).then_some(server);
        let holders: Vec<ServerId> =
            leader.held().into_iter().enumerate().filter_map(holds).collect();
        let server = leader.server;
        if holders.len() >= self.majority() {
            return format!(
                "a majority holds it, but it is an entry of an earlier term: it is committed only \
                 together with an entry of term {term}, which server {server} leads (§5.4.2)"
            );
        }
        let others: Vec<ServerId> = holders.into_iter().filter(|other| *other != server).collect();
        let who = match others.as_slice() {
            [] => "no other server has".to_owned(),
            [one] => format!("only server {one} has"),
            others => format!("only {} have", name_servers(others)),
        };
        format!(
            "it takes a majority, and {who} acknowledged it to server {server}, leader of term \
             {term}"
        )
    }
}
