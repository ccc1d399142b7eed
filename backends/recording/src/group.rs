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
    Append, AppliedLog, Checkers, INSTALL_SNAPSHOT, PendingRequest, Position, Property,
    REQUEST_VOTE, Reply, Request, ServerId, Term, Unread, Violation, Watched,
};

use crate::budget::{Budget, Charge, SPENT};
use crate::dialect::{self, usual_name};
use crate::groups::Raft;
use crate::record::{Hook, Kind, Record};
use crate::values::{self, Applied, Command, read, request_hash};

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
const TOO_LONG: &str = "the log has more than 500 000 entries";

#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Group {
    /// Its service, with its id if it has one.
    pub(crate) name: String,
    /// What is added to the indices in its messages: 1 where the first entry has index 0.
    pub(crate) offset: Option<i64>,
    checkers: Checkers,
    applied: AppliedLog<Command>,
    servers: Vec<Server>,
    /// The requests under way, by their receivers and hashes.
    sent: HashMap<(ServerId, u64), Sent>,
    /// The calls and handlers under way, by their numbers.
    pending: HashMap<u64, Pending>,
    /// Why and when the checkers lost sight of it, and when a server was last seen alive.
    lost: Option<(&'static str, u64)>,
    alive_ns: u64,
    hides_applies: bool,
    has_appends: bool,
    /// Whether the log has entries that no client has started.
    has_blanks: bool,
    /// The part of the log of a term's leader that was searched for them.
    searched: (Term, Range<u64>),
    /// Whether its followers refuse entries for reasons of their own.
    refuses_freely: bool,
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
}

/// A request as the checkers read it, under the method's usual name.
struct Message {
    method: Box<str>,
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
    pub(crate) fn new(name: String, servers: usize, budget: &Budget) -> Self {
        let checkers = Checkers::new(servers, true, true);
        Self {
            name,
            offset: None,
            budget: budget.clone(),
            charge: budget.charge(size_of::<Self>() + checkers.bytes()),
            checkers,
            applied: AppliedLog::new(servers),
            servers: vec![Server::default(); servers],
            sent: HashMap::new(),
            pending: HashMap::new(),
            lost: None,
            alive_ns: 0,
            hides_applies: false,
            has_appends: false,
            has_blanks: false,
            searched: (0, 0..0),
            refuses_freely: false,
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
            End::Violated(violation) => return Some(self.checkers.failure(&violation)),
            End::Lost(why) => self.lost = Some((why, record.ns)),
        }
        (self.sent, self.pending) = Default::default();
        self.charge = self.budget.charge(self.bytes());
        None
    }

    /// About how much memory its tables hold.
    fn bytes(&self) -> usize {
        let applied = self.applied.progress().iter().max().map_or(0, |last| *last as usize);
        let calls = self.pending.len().max(self.sent.len());
        size_of::<Self>() + self.checkers.bytes() + APPLIED_BYTES * applied + CALL_BYTES * calls
    }

    pub(crate) fn watched(&self) -> Vec<Watched> {
        let counts =
            |(_, ns): &(_, u64)| *ns == 0 || self.alive_ns > ns.saturating_add(TEARDOWN_NS);
        let lost = self.lost.filter(counts).map(|(why, _)| why.to_owned());
        let mut all = self.checkers.watched();
        for watched in &mut all {
            let of_applies =
                matches!(watched.property, Property::NoGaps | Property::StateMachineSafety);
            let shared = (self.hides_applies && of_applies).then(|| "Rafts share a channel".into());
            watched.hidden = watched.hidden.take().or(lost.clone()).or(shared);
        }
        all
    }

    fn read(&mut self, method: &str, json: &[u8], sender: ServerId) -> Message {
        let method = usual_name(method);
        let read = |offset| dialect::request(method, json, sender, offset);
        // The first candidate's log is empty, and shows what the index of nothing is.
        if self.offset.is_none() && method == REQUEST_VOTE {
            let is_read = |offset: &i64| !matches!(read(*offset).1, Unread::Unreadable(_));
            self.offset = [0, 1].into_iter().find(is_read).or(Some(0));
        }
        let (request, unread) = read(self.offset.unwrap_or(0));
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
        let charge = self.budget.charge(method.len() + entries);
        Message { method: method.into(), known, unread, _charge: charge }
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
            // An index for nothing other than that of the first vote would shift each commit.
            if append.commit > 0 && self.offset == Some(1) && !self.has_appends {
                return Err(End::Lost("the Raft counts entries from 0, but commits from 1"));
            }
            self.has_appends = true;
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
        let Some(sent) = self.sent.get(&(at.server, hash)) else {
            return if self.checkers.lives(at) { Err(End::Lost(UNSEEN)) } else { Ok(()) };
        };
        let message = Rc::clone(&sent.message);
        for from in &sent.senders {
            self.checkers.unread_comes(*from, at.server, &message.method, &message.unread);
        }
        if message.method.as_ref() == INSTALL_SNAPSHOT {
            self.servers[at.server].may_skip = true;
        }
        let ticket = self.checkers.begins(at, &message.request());
        self.pending.insert(record.number, Pending::Handler { hash, message, ticket });
        Ok(())
    }

    fn is_called(&mut self, record: &Record<'_>, at: Incarnation) {
        let term = self.checkers.term_of(at.server);
        let pending = match (record.name(), read(record.field(1))) {
            ("GetState", _) => Pending::GetState(term),
            ("Start", Some(command)) => {
                let command = Command::of(&command);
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
                let Some((index, term)) = values::accepted(record.fields()) else { return Ok(()) };
                if index > MOST_ENTRIES {
                    return Err(End::Lost(TOO_LONG));
                }
                let verdict =
                    self.checkers.accepted(life, asked, Position { index, term }, command.hash);
                verdict.map_err(|violation| self.unless_renumbered(violation))
            }
            Some(Pending::GetState(asked)) => {
                let Some(term) = read(record.field(0)) else { return Ok(()) };
                Ok(self.checkers.state(life, asked, term, record.field(1) == b"true")?)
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
        let (mut reply, unread) = dialect::reply(&(&*request).into(), record.field(0));
        if matches!(message.unread, Unread::Opaque(_)) {
            self.checkers.opaque_request_ends(at.server);
        }
        if let Unread::Unreadable(why) = &unread {
            self.checkers.unreadable(&message.method, "reply to", why);
        }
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
        if record.reply().is_none() || from == to.server {
            return Ok(());
        }
        if !is_answered {
            return Err(End::Lost(UNSEEN));
        }
        let asked = PendingRequest::from(&*message.request());
        let (reply, unread) = dialect::reply(&asked, record.field(0));
        self.checkers.unread_comes(from, to.server, &message.method, &unread);
        self.checkers.returned(to, from, &asked, &reply);
        Ok(())
    }

    fn applies(&mut self, record: &Record<'_>, life: Incarnation) -> Checked {
        if !self.checkers.lives(life) {
            return Ok(());
        }
        let server = &mut self.servers[life.server];
        let Applied::Command(index, command) = Applied::read(record.field(0)) else {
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
