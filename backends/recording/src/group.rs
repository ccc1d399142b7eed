//! One group of Rafts, told to the checkers.
//!
//! The checkers allow more here than in Rust. A request may arrive twice, or after its call has
//! failed. A server may leave out blank entries, go on applying where it stopped before a restart,
//! and install a snapshot after it has replied.
//!
//! No contract binds a Raft in Go, and no harness of ours drives it. So whatever does not fit what
//! the checkers assume ends the checks of its group, and is no violation.

use std::borrow::Cow;
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use protocol::Failure;
use protocol::cluster::Incarnation;
use raft_checkers::{
    AppliedLog, Checkers, INSTALL_SNAPSHOT, PendingRequest, Property, Reply, Request, ServerId,
    Term, Unread, Violation, Watched,
};

use crate::budget::{Budget, Charge, SPENT};
use crate::claim::Claim;
use crate::dialect::Dialect;
use crate::groups::Raft;
use crate::names::OwnNames;
use crate::reach::{Reach, TEARDOWN_NS};
use crate::record::{Hook, Kind, Record};
use crate::senders::Senders;
use crate::stalls::Ended;
use crate::values::{Applied, Command, request_hash};

/// The longest log that is checked, which bounds the checkers' memory.
const MOST_ENTRIES: u64 = 500_000;
/// The charge for a call under way. It is generous, since each one also slows down the checkers.
const CALL_BYTES: usize = 2 << 10;
/// The charge for an entry that was applied.
const APPLIED_BYTES: usize = 64;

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

const NO_PEER: &str = "a Raft calls through an end that is not among its peers";
const UNSENT: &str = "a Raft gets a request that no living peer was seen to send, as when a test \
                      calls a handler, or arguments change while they are sent";
const NO_CALLS: &str = "a Raft gets a request, but no call was recorded: a test calls a handler, \
                        or the network is a Go module of its own and not a package of the lab's";
const FORGOTTEN: &str = "all servers restart with an empty storage, and so look like a new \
                         cluster; save the Raft's state";
const UNANSWERED: &str = "a Raft gets a reply that no living peer was seen to give";
const UNREAD_APPLIES: &str = "what the Rafts apply has no fields like `Command` and `CommandIndex`";
const UNSEEN_SNAPSHOT: &str = "a server skips entries after a leader's snapshot, and has not sent \
                               that snapshot on its apply channel";
const TOO_LONG: &str = "the log has more than 500 000 entries";

pub(crate) struct Group {
    /// Its service, with its id if it has one.
    pub(crate) name: String,
    dialect: Rc<Dialect>,
    checkers: Checkers,
    applied: AppliedLog<Command>,
    servers: Vec<Server>,
    reach: Reach,
    names: OwnNames,
    /// The requests under way, by their receivers and hashes.
    sent: HashMap<(ServerId, u64), Sent>,
    /// The senders of calls that are over. A network may deliver their requests late, or again.
    past: Senders,
    /// The calls and handlers under way, by their numbers.
    pending: HashMap<u64, Pending>,
    /// Why and when the checkers lost sight of it, and when a server was last seen alive.
    lost: Option<(&'static str, u64)>,
    alive_ns: u64,
    hides_applies: bool,
    has_unread_applies: bool,
    /// Why a skip of entries could not be judged, if there was one.
    unjudged_skip: Option<&'static str>,
    has_calls: bool,
    budget: Budget,
    /// The memory of its tables. Each message has a charge of its own.
    charge: Charge,
}

#[derive(Clone, Copy, Default)]
struct Server {
    lives: u32,
    has_saved: bool,
    /// Whether its storage was copied, as for a restart.
    is_copied: bool,
    skip: Skip,
    /// The most that its requests have claimed while it lived.
    said: Claim,
}

/// Whether a state machine may skip entries with the next one that it applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Skip {
    #[default]
    Forbidden,
    /// A leader has sent a snapshot, which may reach the state machine in a way that is not seen.
    Unproven,
    /// It has got a snapshot, or has restarted.
    Allowed,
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
        Self {
            name,
            dialect: Rc::clone(dialect),
            budget: budget.clone(),
            charge: budget.charge(size_of::<Self>() + checkers.bytes()),
            checkers,
            applied: AppliedLog::new(servers),
            servers: vec![Server::default(); servers],
            reach: Reach::new(servers),
            names: OwnNames::default(),
            sent: HashMap::new(),
            past: Senders::default(),
            pending: HashMap::new(),
            lost: None,
            alive_ns: 0,
            hides_applies: false,
            has_unread_applies: false,
            unjudged_skip: None,
            has_calls: false,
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
        known.skip = if known.lives > 0 { Skip::Allowed } else { Skip::Forbidden };
        known.lives += 1;
        let life = Incarnation { server, number: known.lives };
        if has_state && life.number == 1 {
            self.lost.get_or_insert(("a Raft starts with a state that the test has made", 0));
        }
        self.checkers.set_time(Duration::from_nanos(ns));
        self.checkers.starts(life);
        self.reach.starts(server, ns);
        self.applied.skip_to(server, 0);
        life
    }

    pub(crate) fn crashes(&mut self, life: Incarnation, ns: u64) {
        self.checkers.set_time(Duration::from_nanos(ns));
        if self.checkers.lives(life) {
            self.reach.crashes(life.server, ns);
        }
        self.checkers.crashes(life);
    }

    /// Notes that nothing may be seen of what `life` applies.
    pub(crate) fn may_apply_unseen(&mut self, life: Incarnation) {
        self.checkers.has_applied_up_to(life, None);
    }

    /// The parts that a diagnosis needs; none if the checkers have not seen enough for one.
    pub(crate) fn end(self) -> Option<Ended> {
        let is_seen = self.why_lost().is_none() && !self.hides_applies;
        let Self { name, checkers, reach, names, .. } = self;
        is_seen.then_some(Ended { name, checkers, reach, names })
    }

    /// A Raft with an empty storage begins a new group as `server`. It may be a restart all the
    /// same, if this one's storage was copied and empty.
    pub(crate) fn ends_empty(&mut self, server: ServerId) {
        let Server { has_saved, is_copied, .. } = self.servers[server];
        if is_copied && !has_saved {
            self.lost.get_or_insert((FORGOTTEN, 0));
        }
    }

    pub(crate) fn copies(&mut self, server: ServerId) {
        self.servers[server].is_copied = true;
    }

    /// Ends the checks of what is applied, since nobody knows by whom.
    pub(crate) fn hide_applies(&mut self) {
        self.hides_applies = true;
    }

    /// Takes in a record about `raft`, and returns the violation that it shows.
    pub(crate) fn take(&mut self, record: &Record<'_>, raft: &Raft) -> Option<Failure> {
        if self.checkers.lives(raft.life) {
            self.alive_ns = record.ns;
            // A save after the end of a life may not reach the next one.
            self.servers[raft.life.server].has_saved |= record.kind == Kind::Begin(Hook::Save);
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
            End::Violated(violation) => return Some(self.checkers.failure(&violation)),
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
            + self.reach.bytes()
            + APPLIED_BYTES * applied
            + CALL_BYTES * calls
    }

    /// The departures from Figure 2 that were seen.
    pub(crate) fn take_warnings(&mut self) -> Vec<String> {
        self.checkers.take_warnings()
    }

    /// Why the checkers lost sight of it, unless that was only while the test stopped it.
    fn why_lost(&self) -> Option<&'static str> {
        let counts =
            |(_, ns): &(_, u64)| *ns == 0 || self.alive_ns > ns.saturating_add(TEARDOWN_NS);
        self.lost.filter(counts).map(|(why, _)| why)
    }

    pub(crate) fn watched(&self) -> Vec<Watched> {
        let lost = self.why_lost().map(str::to_owned);
        let mut all = self.checkers.watched();
        for watched in &mut all {
            let of_applies =
                matches!(watched.property, Property::NoGaps | Property::StateMachineSafety);
            let shared = (self.hides_applies && of_applies).then(|| "Rafts share a channel".into());
            // A Raft may have further channels, for other things.
            let unread = (self.has_unread_applies && of_applies && watched.checks == 0)
                .then(|| UNREAD_APPLIES.to_owned());
            let unseen = self.unjudged_skip.filter(|_| watched.property == Property::NoGaps);
            let hidden = watched.hidden.take().map(|why| self.names.put_in(&why));
            watched.hidden =
                hidden.or(lost.clone()).or(shared).or(unread).or(unseen.map(str::to_owned));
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
            raft.peers.iter().position(|end| *end == record.object).ok_or(End::Lost(NO_PEER))?;
        let ((method, json), from) = (record.request(), raft.life);
        self.has_calls = true;
        let hash = request_hash(method, json);
        let message = match self.sent.get(&(to, hash)) {
            Some(equal) => Rc::clone(&equal.message),
            None => Rc::new(self.read(method, json, from.server)),
        };
        self.names.note(&message.method, method);
        let (said, claim) = (&mut self.servers[from.server].said, Claim::of(&message.request()));
        if self.checkers.lives(from) {
            said.extend(claim);
            self.reach.leaves(from.server, to, record.ns);
        } else if !self.sent.contains_key(&(to, hash)) && !claim.is_some_and(|it| said.covers(it)) {
            // If this reaches anybody, its sender has not been stopped after all.
            return Ok(());
        }
        let new = || Sent { message: Rc::clone(&message), senders: Vec::new(), is_answered: false };
        self.sent.entry((to, hash)).or_insert_with(new).senders.push(from.server);
        self.pending.insert(record.number, Pending::Call(to, hash));
        if let Unread::Unreadable(why) = &message.unread {
            self.checkers.unreadable(&message.method, "request of", why);
        }
        let request = message.request();
        if matches!(&*request, Request::Append(append) if append.last().index > MOST_ENTRIES) {
            return Err(End::Lost(TOO_LONG));
        }
        // Where a Raft asks itself, it has done so inside.
        if to == from.server {
            return Ok(());
        }
        Ok(self.checkers.sent(from, to, &request)?)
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
            (None, None) if self.checkers.lives(at) => {
                return Err(End::Lost(if self.has_calls { UNSENT } else { NO_CALLS }));
            }
            (None, None) => return Ok(()),
        };
        for from in senders {
            if self.checkers.lives(at) {
                self.reach.arrives(from, at.server, record.ns);
            }
            self.checkers.unread_comes(from, at.server, &message.method, &message.unread);
        }
        if message.method.as_ref() == INSTALL_SNAPSHOT {
            let skip = &mut self.servers[at.server].skip;
            *skip = Skip::Unproven.max(*skip);
        }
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
                if place.index > MOST_ENTRIES {
                    return Err(End::Lost(TOO_LONG));
                }
                Ok(self.checkers.accepted(life, asked, place, command.hash)?)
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
        // Some courses let the service install a snapshot after the handler has answered.
        if matches!(*request, Request::Install(_)) {
            reply = Reply::Other;
        }
        Ok(self.checkers.handled(at, ticket, &request, &reply)?)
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
            return Err(End::Lost(UNANSWERED));
        }
        let asked = PendingRequest::from(&*message.request());
        let (reply, mut unread) = self.dialect.reply(&message.own_name, &asked, record.field(0));
        // The answer to a heartbeat that is not filled in brings no votes and no entries either.
        if message.known.is_none() && matches!(message.unread, Unread::Nothing | Unread::Fields) {
            unread = Unread::Fields;
        }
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
            server.skip = Skip::Allowed;
            let index = if let Applied::Snapshot(index) = applied { index } else { None };
            self.checkers.has_applied_up_to(life, index);
            return Ok(());
        };
        if index > MOST_ENTRIES {
            return Err(End::Lost(TOO_LONG));
        }
        let next = self.applied.progress()[life.server] + 1;
        // The course's tester says whether blank entries may be left out.
        let skips_blanks = index > next && (next..index).all(|at| self.checkers.is_blank_at(at));
        if skips_blanks {
            self.applied.skip_to(life.server, index.saturating_sub(1));
        } else if index != next && server.skip != Skip::Forbidden {
            if std::mem::take(&mut server.skip) == Skip::Unproven {
                self.unjudged_skip = Some(UNSEEN_SNAPSHOT);
            }
            self.applied.skip_to(life.server, index.saturating_sub(1));
        }
        if let Err(violation) = self.applied.record(life.server, index, &command) {
            self.checkers.applied_wrongly(life.server, index);
            return Err(violation.into());
        }
        let shown = raft_checkers::Command { hash: command.hash, shown: &command };
        Ok(self.checkers.applied(life, index, shown)?)
    }
}
