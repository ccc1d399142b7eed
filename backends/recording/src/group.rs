//! One group of Rafts, told to the checkers.
//!
//! No contract binds a Raft in Go, and no harness of ours drives it. So whatever does not fit what
//! the checkers assume ends the checks of its group, and is no violation.

use std::borrow::Cow;
use std::collections::HashMap;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use protocol::Failure;
use protocol::cluster::Incarnation;
use raft_checkers::{
    Append, AppliedLog, Checkers, INSTALL_SNAPSHOT, PendingRequest, Property, Reply, Request,
    ServerId, Term, Unread, Violation, Watched,
};

use crate::budget::{Budget, Charge, SPENT};
use crate::dialect::Dialect;
use crate::groups::Raft;
use crate::record::{Hook, Kind, Record};
use crate::senders::Senders;
use crate::values::{Applied, Command, request_hash};

/// The longest log that is checked, which bounds the checkers' memory.
const MOST_ENTRIES: u64 = 500_000;
/// The charge for a call under way. It is generous, since each one also slows down the checkers.
const CALL_BYTES: usize = 2 << 10;
/// The charge for an entry that was applied.
const APPLIED_BYTES: usize = 64;
/// Testers stop their servers one by one. A group that goes on for longer has not been stopped.
const TEARDOWN_NS: u64 = 100_000_000;

/// Why the checks of a group end.
enum End {
    Violated(Violation),
    /// The checkers have lost sight of it, for this reason.
    Lost(&'static str),
}

impl From<Violation> for End {
    fn from(violation: Violation) -> Self {
        Self::Violated(violation)
    }
}

type Checked = Result<(), End>;

const UNSEEN: &str = "a Raft gets or answers requests in a way that grader does not see";
const OTHER_INDICES: &str =
    "the log has entries of the Raft's own, which its indices may leave out";
const DEPARTS: &str = "followers accept heartbeats that do not fit their logs: a departure from \
                       Figure 2, from which no harm was seen";
const VOTES_AGAIN: &str = "a server gives a second vote to a leader that has won already: a \
                           departure from Figure 2, from which no harm was seen";
const UNREAD_APPLIES: &str = "what the Rafts apply has no fields like `Command` and `CommandIndex`";
const TOO_LONG: &str = "the log has more than 500 000 entries";

#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Group {
    /// Its service, with its id if it has one.
    pub(crate) name: String,
    dialect: Rc<Dialect>,
    checkers: Checkers,
    applied: AppliedLog<Command>,
    servers: Vec<Server>,
    /// The requests under way, by their receivers and hashes.
    sent: HashMap<(ServerId, u64), Sent>,
    /// The same for calls that are over. A network may deliver their requests late, or again.
    past: Senders,
    /// The calls and handlers under way, by their numbers.
    pending: HashMap<u64, Pending>,
    /// Why and when the checkers lost sight of it, and when a server was last seen alive.
    lost: Option<(&'static str, u64)>,
    alive_ns: u64,
    hides_applies: bool,
    has_unread_applies: bool,
    /// The applies that were compared only with each other, since their indices are not the log's.
    renumbered_applies: u64,
    /// Whether the log has entries that no client has started.
    has_blanks: bool,
    /// The part of the log of a term's leader that was searched for them.
    searched: (Term, Range<u64>),
    /// Whether its followers refuse entries for reasons of their own.
    refuses_freely: bool,
    /// The first heartbeat that was accepted after an entry which its follower lacks. That is a
    /// violation only if harm follows.
    departure: Option<Failure>,
    /// Whether a server has changed its vote to the leader of that term.
    votes_for_leaders: bool,
    budget: Budget,
    /// The memory of its tables. Each message has a charge of its own.
    charge: Charge,
}

#[derive(Clone, Copy, Default)]
struct Server {
    lives: u32,
    has_saved: bool,
    /// Whether a snapshot or a restart may have let its state machine skip entries.
    may_skip: bool,
    /// The latest term in which a leader's request has come to it, with that leader.
    followed: Option<(Term, ServerId)>,
}

/// A request as the checkers read it.
struct Message {
    /// The contract's name for its method, if it has one, and the Raft's.
    method: Box<str>,
    own_name: Box<str>,
    /// None for one of the Raft's own.
    known: Option<Request<'static>>,
    unread: Unread,
    _charge: Charge,
}

impl Message {
    fn request(&self) -> Cow<'_, Request<'_>> {
        self.known.as_ref().map_or(Cow::Owned(Request::Other(&self.method)), Cow::Borrowed)
    }
}

/// Equal requests to one server.
struct Sent {
    message: Rc<Message>,
    /// A sender for each.
    senders: Vec<ServerId>,
    /// Whether a living server has answered one.
    is_answered: bool,
}

enum Pending {
    /// A call to this server, with the hash of its request.
    Call(ServerId, u64),
    Handler {
        hash: u64,
        message: Rc<Message>,
        ticket: u64,
    },
    /// A call of `Start` or `GetState`, with the server's term before it.
    Start(Term, Command),
    GetState(Term),
}

impl Group {
    pub(crate) fn new(
        name: String,
        servers: usize,
        dialect: &Rc<Dialect>,
        budget: &Budget,
    ) -> Self {
        let mut checkers = Checkers::new(servers, true, true);
        checkers.have_no_contract();
        if dialect.renumbers {
            checkers.submissions_are_unseen();
        }
        Self {
            name,
            dialect: Rc::clone(dialect),
            budget: budget.clone(),
            charge: budget.charge(size_of::<Self>() + checkers.bytes()),
            checkers,
            applied: AppliedLog::new(servers),
            servers: vec![Server::default(); servers],
            sent: HashMap::new(),
            past: Senders::default(),
            pending: HashMap::new(),
            lost: None,
            alive_ns: 0,
            hides_applies: false,
            has_unread_applies: false,
            renumbered_applies: 0,
            has_blanks: false,
            searched: (0, 0..0),
            refuses_freely: false,
            departure: None,
            votes_for_leaders: false,
        }
    }

    pub(crate) fn size(&self) -> usize {
        self.servers.len()
    }

    fn runs(&self, server: ServerId) -> bool {
        self.checkers.lives(Incarnation { server, number: self.servers[server].lives })
    }

    /// Whether a Raft with an empty storage can be `server` of this group.
    pub(crate) fn may_start_empty(&self, server: ServerId) -> bool {
        let Server { lives, has_saved, .. } = self.servers[server];
        let goes_on = (0..self.size()).any(|other| self.runs(other));
        goes_on && (lives == 0 || !has_saved && !self.runs(server))
    }

    /// Begins the next life of `server`, whose storage `has_state` or is empty.
    pub(crate) fn starts(&mut self, server: ServerId, has_state: bool, ns: u64) -> Incarnation {
        let known = &mut self.servers[server];
        // Testers let a Raft save how far it has applied, and go on from there.
        (known.lives, known.may_skip) = (known.lives + 1, known.lives > 0);
        let life = Incarnation { server, number: known.lives };
        if has_state && life.number == 1 {
            self.lost.get_or_insert(("a Raft starts with a state that the test has made", 0));
        }
        self.checkers.set_time(Duration::from_nanos(ns));
        self.checkers.starts(life);
        self.applied.skip_to(server, 0);
        life
    }

    pub(crate) fn crashes(&mut self, life: Incarnation, ns: u64) {
        self.checkers.set_time(Duration::from_nanos(ns));
        self.checkers.crashes(life);
    }

    /// Ends the checks of what is applied, since nobody knows by whom.
    pub(crate) fn hide_applies(&mut self) {
        self.hides_applies = true;
    }

    /// Takes in a record about `raft`, and returns the violation that it shows.
    pub(crate) fn take(&mut self, record: &Record<'_>, raft: &Raft) -> Option<Failure> {
        if self.checkers.lives(raft.life) {
            self.alive_ns = record.ns;
        }
        if record.kind == Kind::Begin(Hook::Save) {
            self.servers[raft.life.server].has_saved = true;
        }
        if self.lost.is_some() {
            return None;
        }
        self.checkers.set_time(Duration::from_nanos(record.ns));
        self.charge = self.budget.charge(self.bytes());
        let checked = match record.kind {
            _ if self.budget.is_spent() => Err(End::Lost(SPENT)),
            Kind::Begin(Hook::Call) => self.sends(record, raft),
            Kind::Begin(Hook::Handler) => self.handles(record, raft.life),
            Kind::Begin(Hook::Method) => {
                self.is_called(record, raft.life);
                Ok(())
            }
            Kind::End(_) => self.ends(record, raft.life),
            Kind::Receive => self.applies(record, raft.life),
            _ => Ok(()),
        };
        match checked.err()? {
            End::Violated(violation) => match (self.departure.take(), violation.property) {
                // These rest on what followers have acknowledged.
                (Some(_), Property::AcknowledgedEntriesStay | Property::ElectionRestriction) => {
                    self.lost = Some((DEPARTS, 0));
                }
                (Some(mut cause), harm)
                    if harm.needs_entries() || harm == Property::StateMachineSafety =>
                {
                    cause.details.insert(0, format!("later, {}", violation.message));
                    return Some(cause);
                }
                _ => return Some(self.checkers.failure(&violation)),
            },
            End::Lost(why) => self.lost = Some((why, record.ns)),
        }
        (self.sent, self.past, self.pending) = Default::default();
        self.charge = self.budget.charge(self.bytes());
        None
    }

    /// About how much memory its tables hold.
    fn bytes(&self) -> usize {
        let applied = self.applied.progress().iter().max().map_or(0, |last| *last as usize);
        let calls = self.pending.len().max(self.sent.len());
        size_of::<Self>()
            + self.checkers.bytes()
            + self.past.bytes()
            + APPLIED_BYTES * applied
            + CALL_BYTES * calls
    }

    pub(crate) fn watched(&self) -> Vec<Watched> {
        let counts =
            |(_, ns): &(_, u64)| *ns == 0 || self.alive_ns > ns.saturating_add(TEARDOWN_NS);
        let lost = self.lost.filter(counts).map(|(why, _)| why.to_owned());
        let mut all = self.checkers.watched();
        for watched in &mut all {
            let of_applies =
                matches!(watched.property, Property::NoGaps | Property::StateMachineSafety);
            watched.checks += if of_applies { self.renumbered_applies } else { 0 };
            let shared = (self.hides_applies && of_applies).then(|| "Rafts share a channel".into());
            // A Raft may have further channels, for other things.
            let unread = (self.has_unread_applies && of_applies && watched.checks == 0)
                .then(|| UNREAD_APPLIES.to_owned());
            let departs = match watched.property {
                Property::LogMatching if self.departure.is_some() => Some(DEPARTS.to_owned()),
                Property::OneVoteATerm if self.votes_for_leaders => Some(VOTES_AGAIN.to_owned()),
                _ => None,
            };
            watched.hidden =
                watched.hidden.take().or(lost.clone()).or(shared).or(unread).or(departs);
        }
        all
    }

    fn read(&self, own_name: &str, json: &[u8], sender: ServerId) -> Message {
        let (request, unread) = self.dialect.request(own_name, json, sender);
        let method = request.method();
        let known = match request {
            Request::Vote(vote) => Some(Request::Vote(vote)),
            Request::Append(append) => Some(Request::Append(append)),
            Request::Install(install) => Some(Request::Install(install)),
            Request::PreVote => Some(Request::PreVote),
            Request::Other(_) => None,
        };
        let entries = match &known {
            Some(Request::Append(append)) => size_of_val(&*append.entries),
            _ => 0,
        };
        let charge = self.budget.charge(own_name.len() + method.len() + entries);
        Message { method: method.into(), own_name: own_name.into(), known, unread, _charge: charge }
    }

    fn sends(&mut self, record: &Record<'_>, raft: &Raft) -> Checked {
        let to =
            raft.peers.iter().position(|end| *end == record.object).ok_or(End::Lost(UNSEEN))?;
        let ((method, json), from) = (record.request(), raft.life);
        let hash = request_hash(method, json);
        let message = match self.sent.get(&(to, hash)) {
            Some(equal) => Rc::clone(&equal.message),
            // If this reaches anybody, its sender has not been stopped after all.
            None if !self.checkers.lives(from) => return Ok(()),
            None => Rc::new(self.read(method, json, from.server)),
        };
        let new = || Sent { message: Rc::clone(&message), senders: Vec::new(), is_answered: false };
        self.sent.entry((to, hash)).or_insert_with(new).senders.push(from.server);
        self.pending.insert(record.number, Pending::Call(to, hash));
        if let Unread::Unreadable(why) = &message.unread {
            self.checkers.unreadable(&message.method, "request of", why);
        }
        let request = message.request();
        if let Request::Append(append) = &*request {
            if append.last().index > MOST_ENTRIES {
                return Err(End::Lost(TOO_LONG));
            }
            self.look_for_blanks(append);
        }
        // Where a Raft asks itself, it has done so inside.
        if to == from.server {
            return Ok(());
        }
        self.checkers.sent(from, to, &request).map_err(|violation| match violation.property {
            Property::LeaderAppendOnly => self.unless_renumbered(violation),
            _ => violation.into(),
        })
    }

    fn look_for_blanks(&mut self, append: &Append) {
        let (from, to) = (append.prev.index, append.last().index);
        let (term, seen) = &mut self.searched;
        if *term != append.term || from > seen.end || to < seen.start {
            (*term, *seen) = (append.term, from..from);
        }
        // A leader sends the same entries again and again.
        let mut new = (from..).zip(&append.entries).filter(|(at, _)| !seen.contains(at));
        self.has_blanks |= new.any(|(_, entry)| self.checkers.is_blank(entry.command));
        *seen = seen.start.min(from)..seen.end.max(to);
    }

    /// Testers want their first command at index 1. So a Raft that adds entries of its own may tell
    /// its clients other indices than its peers.
    fn unless_renumbered(&self, violation: Violation) -> End {
        if self.has_blanks { End::Lost(OTHER_INDICES) } else { violation.into() }
    }

    fn handles(&mut self, record: &Record<'_>, at: Incarnation) -> Checked {
        let (method, json) = record.request();
        let hash = request_hash(method, json);
        let sent = self.sent.get(&(at.server, hash));
        let mut senders = sent.map(|sent| sent.senders.clone()).unwrap_or_default();
        senders.extend(self.past.of((at.server, hash)));
        let message = match (sent, senders.first()) {
            (Some(sent), _) => Rc::clone(&sent.message),
            (None, Some(from)) => Rc::new(self.read(method, json, *from)),
            (None, None) if self.checkers.lives(at) => return Err(End::Lost(UNSEEN)),
            (None, None) => return Ok(()),
        };
        for from in senders {
            self.checkers.unread_comes(from, at.server, &message.method, &message.unread);
        }
        if message.method.as_ref() == INSTALL_SNAPSHOT {
            self.servers[at.server].may_skip = true;
        }
        let leader = match &message.known {
            Some(Request::Append(append)) => Some((append.term, append.leader)),
            Some(Request::Install(install)) => Some((install.term, install.leader)),
            _ => None,
        };
        self.servers[at.server].followed = leader.max(self.servers[at.server].followed);
        let ticket = self.checkers.begins(at, &message.request());
        self.pending.insert(record.number, Pending::Handler { hash, message, ticket });
        Ok(())
    }

    fn is_called(&mut self, record: &Record<'_>, at: Incarnation) {
        let term = self.checkers.term_of(at.server);
        let pending = match (record.name(), Command::read(record.field(1))) {
            ("GetState", _) => Pending::GetState(term),
            (name, Some(command)) if name == self.dialect.start.method => {
                self.checkers.submission_begins(at.server, command.hash);
                Pending::Start(term, command)
            }
            _ => return,
        };
        self.pending.insert(record.number, pending);
    }

    fn ends(&mut self, record: &Record<'_>, life: Incarnation) -> Checked {
        match self.pending.remove(&record.number) {
            Some(Pending::Call(to, hash)) => self.returns(record, life, (to, hash)),
            Some(Pending::Handler { hash, message, ticket }) => {
                if let Some(sent) = self.sent.get_mut(&(life.server, hash)) {
                    sent.is_answered |= self.checkers.lives(life);
                }
                self.answers(record, life, &message, ticket)
            }
            Some(Pending::Start(asked, command)) => {
                self.checkers.submission_ends(life.server);
                let Some(place) = self.dialect.accepted(record) else { return Ok(()) };
                if self.dialect.renumbers {
                    return Ok(self.checkers.state(life, asked, place.term, true)?);
                }
                if place.index > MOST_ENTRIES {
                    return Err(End::Lost(TOO_LONG));
                }
                let verdict = self.checkers.accepted(life, asked, place, command.hash);
                verdict.map_err(|violation| self.unless_renumbered(violation))
            }
            Some(Pending::GetState(asked)) => {
                let Some((term, leads)) = self.dialect.state(record) else { return Ok(()) };
                Ok(self.checkers.state(life, asked, term, leads)?)
            }
            None => Ok(()),
        }
    }

    fn answers(
        &mut self,
        record: &Record<'_>,
        at: Incarnation,
        message: &Message,
        ticket: u64,
    ) -> Checked {
        let request = message.request();
        let (mut reply, unread) =
            self.dialect.reply(&message.own_name, &(&*request).into(), record.field(0));
        if matches!(message.unread, Unread::Opaque(_)) {
            self.checkers.opaque_request_ends(at.server);
        }
        if let Unread::Unreadable(why) = &unread {
            self.checkers.unreadable(&message.method, "reply to", why);
        }
        let is_heartbeat =
            matches!(&*request, Request::Append(append) if append.entries.is_empty());
        let followed = self.servers[at.server].followed;
        let is_of_leader = match &*request {
            Request::Vote(vote) => followed == Some((vote.term, vote.candidate_id)),
            _ => false,
        };
        let refuses = matches!(&reply, Reply::Append(it) if !it.success);
        // Some courses let the service install a snapshot after the handler has answered.
        if matches!(*request, Request::Install(_)) || refuses && self.refuses_freely {
            reply = Reply::Other;
        }
        match self.checkers.handled(at, ticket, &request, &reply) {
            // A refusal does no harm. It shows a lost entry only where there was a restart to lose
            // it.
            Err(it)
                if refuses
                    && it.property == Property::AcknowledgedEntriesStay
                    && at.number == 1 =>
            {
                self.refuses_freely = true;
                Ok(())
            }
            Err(violation) if is_heartbeat && violation.property == Property::LogMatching => {
                self.departure.get_or_insert_with(|| self.checkers.failure(&violation));
                Ok(())
            }
            // Many note the leader as their vote, and then grant its late request.
            Err(violation) if violation.property == Property::OneVoteATerm && is_of_leader => {
                self.votes_for_leaders = true;
                Ok(())
            }
            verdict => Ok(verdict?),
        }
    }

    fn returns(&mut self, record: &Record<'_>, to: Incarnation, key: (ServerId, u64)) -> Checked {
        let Some(sent) = self.sent.get_mut(&key) else { return Ok(()) };
        let (message, is_answered, from) = (Rc::clone(&sent.message), sent.is_answered, key.0);
        if let Some(place) = sent.senders.iter().position(|it| *it == to.server) {
            sent.senders.swap_remove(place);
        }
        if sent.senders.is_empty() {
            self.sent.remove(&key);
        }
        self.past.add(key, to.server);
        if record.reply().is_none() || from == to.server {
            return Ok(());
        }
        if !is_answered {
            return Err(End::Lost(UNSEEN));
        }
        let asked = PendingRequest::from(&*message.request());
        let (reply, unread) = self.dialect.reply(&message.own_name, &asked, record.field(0));
        self.checkers.unread_comes(from, to.server, &message.method, &unread);
        self.checkers.returned(to, from, &asked, &reply);
        Ok(())
    }

    fn applies(&mut self, record: &Record<'_>, life: Incarnation) -> Checked {
        if !self.checkers.lives(life) {
            return Ok(());
        }
        let server = &mut self.servers[life.server];
        let applied = Applied::read(record.field(0));
        self.has_unread_applies |= applied == Applied::Unreadable;
        let Applied::Command(index, command) = applied else {
            server.may_skip = true;
            return Ok(());
        };
        if index > MOST_ENTRIES {
            return Err(End::Lost(TOO_LONG));
        }
        if index != self.applied.progress()[life.server] + 1 && std::mem::take(&mut server.may_skip)
        {
            self.applied.skip_to(life.server, index.saturating_sub(1));
        }
        let shown = raft_checkers::Command { hash: command.hash, shown: &command };
        let verdict = match self.applied.record(life.server, index, &command) {
            Ok(_) if self.dialect.renumbers => {
                self.renumbered_applies += 1;
                Ok(())
            }
            Ok(_) => self.checkers.applied(life, index, shown),
            Err(violation) => {
                self.checkers.applied_wrongly(life.server, index);
                if violation.property == Property::StateMachineSafety {
                    return Err(violation.into());
                }
                Err(violation)
            }
        };
        // An entry that is not among those that were sent may be one of the Raft's own.
        self.has_blanks |= self.checkers.is_blank(command.hash);
        verdict.map_err(|violation| self.unless_renumbered(violation))
    }
}
