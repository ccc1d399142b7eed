//! One group of Rafts, told to the checkers.
//!
//! The checkers allow more here than in Rust. A request may arrive twice, or after its call has
//! failed. A server may leave out blank entries, go on applying where it stopped before a restart,
//! and install a snapshot after it has replied.
//!
//! No contract binds a Raft in Go. So whatever does not fit what the checkers assume is no
//! violation. It ends the checks of its group, unless it can be left out.

mod applies;
mod message;

use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use protocol::Failure;
use protocol::cluster::Incarnation;
use raft_checkers::{
    AppliedLog, Checkers, INSTALL_SNAPSHOT, PendingRequest, Property, Reply, Request, ServerId,
    Situations, Term, Unread, Violation, Watched,
};

use self::applies::Skip;
use self::message::Message;
use crate::budget::{Budget, Charge, SPENT};
use crate::claim::Claim;
use crate::dialect::Dialect;
use crate::groups::Raft;
use crate::names::OwnNames;
use crate::played::Played;
use crate::reach::{Reach, TEARDOWN_NS};
use crate::record::{Hook, Kind, Record};
use crate::senders::Senders;
use crate::stalls::Ended;
use crate::values::{Command, bare, read, request_hash};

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
const UNREAD_APPLIES: &str = "what the Rafts apply has no fields like `Command` and `CommandIndex`";
const UNSEEN_SNAPSHOT: &str = "a server skips entries after a leader's snapshot, and has not sent \
                               that snapshot on its apply channel";
const AFTER_CRASH: &str = "the tester delivers a message of a server that has crashed, which may \
                           explain a later violation; send nothing after `Kill`";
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
    /// The senders of requests that left after a crash. Those in `unsaved` claim something new.
    after_crash: Senders,
    unsaved: Senders,
    /// The first arrival of such a new claim, or of a reply of a crashed server. From then on, a
    /// violation may be the tester's doing.
    tainted_at: Option<String>,
    /// Whether an AppendEntries has named an entry in a way that fits a log.
    is_numbering_known: bool,
    /// The records at which the checks of votes and of entries stopped, in words.
    stopped_at: [Option<String>; 2],
    /// None unless the run is part of an exploration.
    pub(crate) situations: Option<Situations>,
    /// The calls and handlers under way, by their numbers.
    pending: HashMap<u64, Pending>,
    /// Why and when the checkers lost sight of it, and when a server was last seen alive.
    lost: Option<(String, u64)>,
    alive_ns: u64,
    hides_applies: bool,
    has_unread_applies: bool,
    /// Why a skip of entries could not be judged, if there was one.
    unjudged_skip: Option<&'static str>,
    calls: u64,
    budget: Budget,
    /// The memory of its tables. Each message has a charge of its own.
    charge: Charge,
}

#[derive(Clone, Copy, Default)]
struct Server {
    lives: u32,
    saves: u64,
    /// Whether its storage was copied, as for a restart.
    is_copied: bool,
    skip: Skip,
    /// The most that it has sent, or accepted and saved, while it lived.
    said: Claim,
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
    /// A call of `Start` or `GetState`, with the server's term before it. The number is that of
    /// the server's saves until then.
    Start(Term, Command, u64),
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
            after_crash: Senders::default(),
            unsaved: Senders::default(),
            tainted_at: None,
            is_numbering_known: false,
            stopped_at: [None, None],
            situations: None,
            pending: HashMap::new(),
            lost: None,
            alive_ns: 0,
            hides_applies: false,
            has_unread_applies: false,
            unjudged_skip: None,
            calls: 0,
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
        let Server { lives, saves, .. } = self.servers[server];
        let goes_on = (0..self.size()).any(|other| self.runs(other));
        goes_on && (lives == 0 || saves == 0 && !self.runs(server))
    }

    /// Begins the next life of `server`, whose storage `has_state` or is empty.
    pub(crate) fn starts(&mut self, server: ServerId, has_state: bool, ns: u64) -> Incarnation {
        let known = &mut self.servers[server];
        // Testers let a Raft save how far it has applied, and go on from there.
        known.skip = if known.lives > 0 { Skip::Allowed } else { Skip::Forbidden };
        known.lives += 1;
        let life = Incarnation { server, number: known.lives };
        if has_state && life.number == 1 {
            self.lost
                .get_or_insert(("a Raft starts with a state that the test has made".to_owned(), 0));
        }
        self.checkers.set_time(Duration::from_nanos(ns));
        self.checkers.starts(life);
        self.reach.starts(server, ns);
        self.situations.iter_mut().for_each(|situations| situations.starts(server));
        self.applied.skip_to(server, 0);
        life
    }

    /// Notes that `server` has started with an empty storage.
    pub(crate) fn restores_nothing(&mut self, server: ServerId) {
        if self.servers[server].saves == 0 {
            self.checkers.restores_nothing(server);
        }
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
        let Server { saves, is_copied, .. } = self.servers[server];
        if is_copied && saves == 0 {
            self.lost.get_or_insert((FORGOTTEN.to_owned(), 0));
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
            self.servers[raft.life.server].saves +=
                u64::from(record.kind == Kind::Begin(Hook::Save));
        }
        if self.lost.is_some() {
            return None;
        }
        self.checkers.set_time(Duration::from_nanos(record.ns));
        self.charge = self.budget.charge(self.bytes());
        let ending = self.message_that_ends(record);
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
        let place = || place(record, raft.life.server, ending.as_deref());
        for (known, is_stopped) in self.stopped_at.iter_mut().zip(self.checkers.stopped_checks()) {
            if is_stopped {
                known.get_or_insert_with(place);
            }
        }
        let why = match (checked.err()?, &self.tainted_at) {
            (End::Violated(violation), None) => return Some(self.checkers.failure(&violation)),
            (End::Violated(_), Some(place)) => format!("{AFTER_CRASH} ({place})"),
            (End::Lost(why), _) => format!("{why} ({})", place()),
        };
        self.lost = Some((why, record.ns));
        (self.sent, self.past, self.pending) = Default::default();
        self.charge = self.budget.charge(self.bytes());
        None
    }

    /// The request whose call or handler ends with `record`.
    fn message_that_ends(&self, record: &Record<'_>) -> Option<Rc<Message>> {
        match self.pending.get(&record.number)? {
            Pending::Call(to, hash) => Some(Rc::clone(&self.sent.get(&(*to, *hash))?.message)),
            Pending::Handler { message, .. } => Some(Rc::clone(message)),
            Pending::Start(..) | Pending::GetState(_) => None,
        }
    }

    /// Adds the figures by which an exploration is guided and reported.
    pub(crate) fn add_figures(&self, played: &mut Played) {
        let Some(situations) = &self.situations else { return };
        played.situations = situations.seen();
        played.leads.extend(self.checkers.leads_so_far());
        played.servers = self.size() as u32;
        played.rpcs = self.calls;
        played.commits = self.applied.commands().count() as u64;
    }

    /// About how much memory its tables hold.
    fn bytes(&self) -> usize {
        let applied = self.applied.progress().iter().max().map_or(0, |last| *last as usize);
        let calls = self.pending.len().max(self.sent.len());
        size_of::<Self>()
            + self.checkers.bytes()
            + self.past.bytes()
            + self.after_crash.bytes()
            + self.unsaved.bytes()
            + self.reach.bytes()
            + APPLIED_BYTES * applied
            + CALL_BYTES * calls
    }

    /// The departures from Figure 2 that were seen.
    pub(crate) fn take_warnings(&mut self) -> Vec<String> {
        self.checkers.take_warnings()
    }

    /// Why the checkers lost sight of it, unless that was only while the test stopped it.
    fn why_lost(&self) -> Option<&str> {
        let counts =
            |(_, ns): &&(_, u64)| *ns == 0 || self.alive_ns > ns.saturating_add(TEARDOWN_NS);
        self.lost.as_ref().filter(counts).map(|(why, _)| &**why)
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
            let hidden = watched.hidden.take().map(|why| {
                let is_of_entries = self.checkers.hidden_votes() != Some(&why);
                let place = self.stopped_at[usize::from(is_of_entries)].as_deref();
                format!("{} ({})", self.names.put_in(&why), place.unwrap_or("from the start"))
            });
            watched.hidden =
                hidden.or(lost.clone()).or(shared).or(unread).or(unseen.map(str::to_owned));
        }
        all
    }

    fn sends(&mut self, record: &Record<'_>, raft: &Raft) -> Checked {
        let to =
            raft.peers.iter().position(|end| *end == record.object).ok_or(End::Lost(NO_PEER))?;
        let ((method, json), from) = (record.request(), raft.life);
        self.calls += 1;
        let hash = request_hash(method, json);
        let message = match self.sent.get(&(to, hash)) {
            Some(equal) => Rc::clone(&equal.message),
            None => Rc::new(self.read(method, json, from.server)),
        };
        self.names.note(&message.method, method);
        let request = message.request();
        let said = &mut self.servers[from.server].said;
        if !self.checkers.lives(from) {
            self.after_crash.add((to, hash), from.server);
            if !said.covers(&request) {
                self.unsaved.add((to, hash), from.server);
            }
            return Ok(());
        }
        *said = Claim::in_request(&request).unwrap_or_default().max(*said);
        self.reach.leaves(from.server, to, record.ns);
        let new = || Sent { message: Rc::clone(&message), senders: Vec::new(), is_answered: false };
        self.sent.entry((to, hash)).or_insert_with(new).senders.push(from.server);
        self.pending.insert(record.number, Pending::Call(to, hash));
        if let Unread::Unreadable(why) = &message.unread {
            self.checkers.unreadable(&message.method, "request of", why);
        }
        if let Some(wrong) = &message.wrong {
            let text = format!("a request of {} from server {} {wrong}", bare(method), from.server);
            self.checkers.sends_wrong_value(from.server, text);
        }
        check_length(&request)?;
        self.is_numbering_known |=
            matches!(&*request, Request::Append(append) if append.prev.index > 0);
        // Where a Raft asks itself, it has done so inside.
        if to == from.server {
            return Ok(());
        }
        if let Some(situations) = &mut self.situations {
            situations.sent(from.server, &request);
        }
        Ok(self.checkers.sent(from, to, &request)?)
    }

    fn handles(&mut self, record: &Record<'_>, at: Incarnation) -> Checked {
        let (method, json) = record.request();
        let hash = request_hash(method, json);
        let sent = self.sent.get(&(at.server, hash));
        let mut senders = sent.map(|sent| sent.senders.clone()).unwrap_or_default();
        senders.extend(self.past.of((at.server, hash)));
        let is_after_crash = senders.is_empty();
        senders.extend(self.after_crash.of((at.server, hash)).filter(|_| is_after_crash));
        let message = match (sent, senders.first()) {
            (Some(sent), _) => Rc::clone(&sent.message),
            (None, Some(from)) => Rc::new(self.read(method, json, *from)),
            (None, None) if self.checkers.lives(at) => {
                return Err(End::Lost(if self.calls > 0 { UNSENT } else { NO_CALLS }));
            }
            (None, None) => return Ok(()),
        };
        if is_after_crash {
            if self.unsaved.of((at.server, hash)).next().is_some() {
                self.tainted_at.get_or_insert_with(|| place(record, at.server, None));
            }
            check_length(&message.request())?;
            self.checkers.sent_after_crash(senders[0], &message.request())?;
        }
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
            ("Snapshot", _) if self.checkers.lives(at) => {
                return self
                    .checkers
                    .has_snapshot_at(at.server, read(record.field(1)).unwrap_or(0));
            }
            ("GetState", _) => Pending::GetState(term),
            (name, Some(command)) if name == self.dialect.start.method => {
                self.checkers.submission_begins(at.server, command.hash);
                Pending::Start(term, command, self.servers[at.server].saves)
            }
            _ => return,
        };
        self.pending.insert(record.number, pending);
    }

    fn ends(&mut self, record: &Record<'_>, life: Incarnation) -> Checked {
        match self.pending.remove(&record.number) {
            Some(Pending::Call(to, hash)) => {
                self.returns(record, life, (to, hash));
                Ok(())
            }
            Some(Pending::Handler { hash, message, ticket }) => {
                if let Some(sent) = self.sent.get_mut(&(life.server, hash)) {
                    sent.is_answered |= self.checkers.lives(life);
                }
                self.answers(record, life, &message, ticket)
            }
            Some(Pending::Start(asked, command, saves)) => {
                self.checkers.submission_ends(life.server);
                let Some(place) = self.dialect.accepted(record) else { return Ok(()) };
                if place.index > MOST_ENTRIES {
                    return Err(End::Lost(TOO_LONG));
                }
                let server = &mut self.servers[life.server];
                if server.saves > saves && self.checkers.lives(life) {
                    server.said = server.said.max(Claim { term: place.term, last: place.index });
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
        if let Some(situations) = &mut self.situations {
            situations.handled(at.server, &request, &reply);
        }
        Ok(self.checkers.handled(at, ticket, &request, &reply)?)
    }

    fn returns(&mut self, record: &Record<'_>, to: Incarnation, key: (ServerId, u64)) {
        let Some(sent) = self.sent.get_mut(&key) else { return };
        let (message, is_answered, from) = (Rc::clone(&sent.message), sent.is_answered, key.0);
        if let Some(place) = sent.senders.iter().position(|it| *it == to.server) {
            sent.senders.swap_remove(place);
        }
        if sent.senders.is_empty() {
            self.sent.remove(&key);
        }
        self.past.add(key, to.server);
        if record.reply().is_none() || from == to.server {
            return;
        }
        if !is_answered {
            self.tainted_at.get_or_insert_with(|| place(record, to.server, Some(&message)));
        }
        let asked = PendingRequest::from(&*message.request());
        let (reply, mut unread) = self.dialect.reply(&message.own_name, &asked, record.field(0));
        // The answer to a heartbeat that is not filled in brings no votes and no entries either.
        if message.known.is_none() && matches!(message.unread, Unread::Nothing | Unread::Fields) {
            unread = Unread::Fields;
        }
        self.checkers.unread_comes(from, to.server, &message.method, &unread);
        self.checkers.returned(to, from, &asked, &reply);
        if let Some(situations) = &mut self.situations {
            situations.returned(to.server, from, &asked, &reply);
        }
    }
}

fn check_length(request: &Request<'_>) -> Checked {
    match request {
        Request::Append(append) if append.last().index > MOST_ENTRIES => Err(End::Lost(TOO_LONG)),
        _ => Ok(()),
    }
}

/// Names a record of `server` for a note: "server 2 gets AppendEntries at 3.210 s". The record is
/// the end of a call or a handler if there is a message that is `ending`.
fn place(record: &Record<'_>, server: ServerId, ending: Option<&Message>) -> String {
    let method = bare(ending.map_or(record.request().0, |message| &message.own_name));
    let does = match record.kind {
        Kind::Begin(Hook::Call) => format!("sends {method:.100}"),
        Kind::Begin(Hook::Handler) => format!("gets {method:.100}"),
        Kind::End(Hook::Handler) => format!("answers {method:.100}"),
        Kind::End(Hook::Call) => format!("gets a reply to {method:.100}"),
        Kind::Receive => "applies an entry".to_owned(),
        _ => "is called by the test".to_owned(),
    };
    format!("server {server} {does} at {:.3} s", record.ns as f64 / 1e9)
}
