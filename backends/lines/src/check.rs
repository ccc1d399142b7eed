//! A scripted conversation with one server, which finds what it does wrong.
//!
//! The script is that of server 0 of three whose first election succeeds, that leads for a while,
//! then follows another leader, crashes and begins again. It tells only what a correct Raft can be
//! told, and it demands the protocol, not a correct Raft: that is what the suites are for.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::Arc;

use protocol::{CONVERSATION, Failure, FailureKind, GREETING, NodeCommand};
use raft_api::{APPEND_ENTRIES, PRE_VOTE, REQUEST_VOTE, ServerId, Started};
use serde_json::{Value, json};

use super::lives::{Lives, shown};
use super::message::{self, Action, Direction, Event, EventKind, Saved, StateReply};
use super::peer::Peer;
use super::program::Program;

/// How much of the conversation is played.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// All of it, twice.
    Whole,
    /// The first event: whether there is a server at all.
    Greeting,
}

/// The number of servers in the cluster that the server hears of.
const SERVERS: usize = 3;
/// The one that answers it and calls it; the third is silent.
const PEER: ServerId = 1;
/// The seed that it is told.
const SEED: u64 = 7;
/// Milliseconds that an answer takes.
const LATENCY: f64 = 1.0;
/// Timers that may run out before the server calls another.
const MOST_TIMERS: usize = 20;
/// Calls of the server that are answered.
const MOST_CALLS: usize = 20;

/// Returns what is asked for if `test` is this conversation.
pub fn asked(test: &str) -> Option<Extent> {
    match test {
        CONVERSATION => Some(Extent::Whole),
        GREETING => Some(Extent::Greeting),
        _ => None,
    }
}

/// Talks to servers that `command` starts. Returns what they do wrong, if anything, and remarks on
/// what could not be tried. All that was said goes to the file `trace`.
pub fn check(
    command: &NodeCommand,
    extent: Extent,
    trace: Option<&Path>,
) -> (Option<Failure>, Vec<String>) {
    let lives = Arc::new(Lives::default());
    let (played, remarks) = match Conversation::begin(command, &lives) {
        Ok(mut talk) => (talk.play(extent), talk.remarks(extent)),
        Err(failure) => return (Some(*failure), Vec::new()),
    };
    if let Some(Err(error)) = trace.map(|path| lives.write_to(path)) {
        let why = format!("cannot write the conversation: {error}");
        return (Some(Failure::new(FailureKind::Internal, why)), Vec::new());
    }
    let failure = played.err().map(|failure| *failure).or_else(|| match extent {
        Extent::Whole => lives.retell(command, true),
        Extent::Greeting => None,
    });
    (failure, remarks)
}

/// The conversation, as far as it has come.
struct Conversation<'a> {
    command: &'a NodeCommand,
    lives: &'a Arc<Lives>,
    program: Program,
    peer: Peer<'a>,
    /// Milliseconds since the run began.
    now: f64,
    /// Number of the next event that is to be answered.
    next: u64,
    /// Events that wait for their answer.
    waiting: BTreeMap<u64, PendingEvent>,
    /// Calls of the server that wait for theirs.
    calls: VecDeque<Call>,
    timers: BTreeMap<String, f64>,
    saved: Saved,
    /// The latest term that the server has shown, and the last entry that the peer has of it.
    term: u64,
    last: Started,
    has_called: bool,
    has_set_timer: bool,
}

/// An event that is to be answered.
struct PendingEvent {
    event: String,
    what: Answer,
}

/// The answer that is expected.
enum Answer {
    Result(String),
    Started,
    State,
}

/// A call of the server.
struct Call {
    id: u64,
    to: ServerId,
    method: String,
    args: Value,
}

impl<'a> Conversation<'a> {
    fn begin(command: &'a NodeCommand, lives: &'a Arc<Lives>) -> Result<Self, Box<Failure>> {
        Ok(Self {
            command,
            lives,
            program: start(command, lives)?,
            peer: Peer::new(command, PEER, SERVERS),
            now: 0.0,
            next: 0,
            waiting: BTreeMap::new(),
            calls: VecDeque::new(),
            timers: BTreeMap::new(),
            saved: Saved::new(),
            term: 0,
            last: Started { index: 0, term: 0 },
            has_called: false,
            has_set_timer: false,
        })
    }

    fn play(&mut self, extent: Extent) -> Result<(), Box<Failure>> {
        self.init()?;
        if extent == Extent::Greeting {
            return Ok(());
        }
        self.stand_for_election()?;
        self.start(json!("x"))?;
        self.answer_calls()?;
        self.state()?;
        self.follow()?;
        self.start(json!(2))?;
        self.expect_answers()?;
        self.live_again()
    }

    fn init(&mut self) -> Result<(), Box<Failure>> {
        self.tell(EventKind::Init {
            me: 0,
            servers: SERVERS,
            seed: SEED,
            saved: self.saved.clone(),
            service: None,
        })
    }

    /// Lets timers run out until the server calls another, and answers its calls.
    fn stand_for_election(&mut self) -> Result<(), Box<Failure>> {
        for _ in 0..MOST_TIMERS {
            let first = self.timers.iter().min_by(|(_, a), (_, b)| a.total_cmp(b));
            let Some((name, at)) = first.map(|(name, at)| (name.clone(), *at)) else { break };
            self.timers.remove(&name);
            // Whole milliseconds are easier to read.
            self.now = at.ceil().max(self.now);
            self.tell(EventKind::Timer { name })?;
            if !self.calls.is_empty() {
                break;
            }
        }
        self.answer_calls()
    }

    /// Answers the server's calls as the peer would that agrees to everything; what goes to others
    /// is lost.
    fn answer_calls(&mut self) -> Result<(), Box<Failure>> {
        for _ in 0..MOST_CALLS {
            let Some(Call { id, to, method, args }) = self.calls.pop_front() else { break };
            let result = if to == PEER { self.agree(&method, &args) } else { None };
            let result = result.map(|result| self.peer.completed_result(&method, args, result));
            self.now += LATENCY;
            self.tell(EventKind::Reply { id, result })?;
        }
        self.calls.clear();
        Ok(())
    }

    fn agree(&mut self, method: &str, args: &Value) -> Option<Value> {
        let number = |value: &Value| value.as_u64().unwrap_or_default();
        let term = number(&args["term"]);
        self.term = self.term.max(term);
        match method {
            REQUEST_VOTE | PRE_VOTE => Some(json!({ "term": term, "vote_granted": true })),
            APPEND_ENTRIES => {
                let entries = args["entries"].as_array().map_or(&[][..], Vec::as_slice);
                let index = number(&args["prev_log_index"]) + entries.len() as u64;
                if let Some(last) = entries.last() {
                    self.last = Started { index, term: number(&last["term"]) };
                }
                Some(json!({ "term": term, "success": true, "next_index": index + 1 }))
            }
            _ => None,
        }
    }

    /// The peer is elected in a later term, and adds an entry to the log that it has.
    fn follow(&mut self) -> Result<(), Box<Failure>> {
        let Started { index, term: of_last } = self.last;
        let term = self.term + 1;
        self.call(
            REQUEST_VOTE,
            json!({
                "term": term, "candidate_id": PEER,
                "last_log_index": index, "last_log_term": of_last,
            }),
        )?;
        let entries = json!([{ "term": term, "command": 1 }]);
        self.call(
            APPEND_ENTRIES,
            json!({
                "term": term, "leader_id": PEER,
                "prev_log_index": index, "prev_log_term": of_last,
                "entries": entries, "leader_commit": index + 1,
            }),
        )
    }

    /// The server crashes, and its next life begins with what it has stored.
    fn live_again(&mut self) -> Result<(), Box<Failure>> {
        self.program = start(self.command, self.lives)?;
        self.timers.clear();
        self.now += LATENCY;
        self.init()?;
        self.state()?;
        self.expect_answers()
    }

    fn start(&mut self, command: Value) -> Result<(), Box<Failure>> {
        self.ask(Answer::Started, |id| EventKind::Start { id, command })
    }

    fn state(&mut self) -> Result<(), Box<Failure>> {
        self.ask(Answer::State, |id| EventKind::State { id })
    }

    fn call(&mut self, method: &str, args: Value) -> Result<(), Box<Failure>> {
        let args = self.peer.completed_args(method, args);
        let method = method.to_owned();
        let answer = Answer::Result(method.clone());
        self.ask(answer, |id| EventKind::Message { id, method, args })
    }

    /// Tells the server of an event that it is to answer.
    fn ask(
        &mut self,
        what: Answer,
        event: impl FnOnce(u64) -> EventKind,
    ) -> Result<(), Box<Failure>> {
        let id = self.next;
        self.next += 1;
        self.now += LATENCY;
        let event = event(id);
        let text = shown(&serde_json::to_vec(&event).unwrap_or_default());
        self.waiting.insert(id, PendingEvent { event: text, what });
        self.tell(event)
    }

    fn expect_answers(&self) -> Result<(), Box<Failure>> {
        let Some((id, PendingEvent { event, what })) = self.waiting.first_key_value() else {
            return Ok(());
        };
        let why = format!("it has not answered event {id}, and no later one made it do so");
        Err(wrong(why, event, None, &what.expected()).into())
    }

    /// Tells the server of an event, and looks at each action of its answer.
    fn tell(&mut self, what: EventKind) -> Result<(), Box<Failure>> {
        let is_init = matches!(what, EventKind::Init { .. });
        let event = Event { now: self.now, what };
        let text = shown(&serde_json::to_vec(&event).unwrap_or_default());
        let any = "actions, each as JSON on a line of its own, the last one {\"type\":\"done\"}";
        let told = self.program.tell(&event);
        for action in told.map_err(|why| wrong(why.to_string(), &text, None, any))? {
            let line = shown(&serde_json::to_vec(&action).unwrap_or_default());
            self.take(action, is_init)
                .map_err(|(why, expected)| wrong(why, &text, Some(line), &expected))?;
        }
        Ok(())
    }

    /// Does what an action says. An error says what is wrong with it, and what would be right.
    fn take(&mut self, action: Action, is_init: bool) -> Result<(), (String, String)> {
        match action {
            Action::Restore { .. } => {
                let why = "it restores a snapshot, but none was taken".to_owned();
                Err((why, "`restore` only with what a `snapshot` event has brought".to_owned()))
            }
            Action::Reply { id, result } => {
                let Some(PendingEvent { what, .. }) = self.waiting.remove(&id) else {
                    let open = self.waiting.keys().map(u64::to_string).collect::<Vec<_>>();
                    let expected = match &*open {
                        [] => "no `reply`, since no event waits for one".to_owned(),
                        open => format!("a `reply` with the `id` {}", open.join(" or ")),
                    };
                    return Err((format!("it answers event {id}, which waits for none"), expected));
                };
                let expected = what.expected();
                what.check(result).map_err(|why| (format!("its answer is wrong: {why}"), expected))
            }
            Action::Send { id, to, method, args } => {
                if to >= SERVERS {
                    let why = format!("it sends to server {to}");
                    return Err((why, format!("`to` from 0 to {}", SERVERS - 1)));
                }
                if self.calls.iter().any(|call| call.id == id) {
                    let why = format!("two of its messages have the `id` {id}");
                    return Err((why, "a new `id` for each `send`".to_owned()));
                }
                message::check(&method, Direction::Arguments, args.clone()).map_err(|why| {
                    let why = format!("its arguments of {method} are wrong: {why}");
                    (why, expected_of(&method, Direction::Arguments))
                })?;
                self.has_called = true;
                self.calls.push_back(Call { id, to, method, args });
                Ok(())
            }
            Action::Timer { name, after: None } => {
                self.timers.remove(&name);
                Ok(())
            }
            Action::Timer { name, after: Some(after) } => {
                if !(after.is_finite() && after >= 0.0) {
                    let why = format!("it sets the timer `{name}` to {after} ms");
                    return Err((why, "`after` in milliseconds, 0 or more".to_owned()));
                }
                self.has_set_timer = true;
                self.timers.insert(name, self.now + after);
                Ok(())
            }
            Action::Save { key, value: Value::Null } => {
                self.saved.remove(&key);
                Ok(())
            }
            Action::Save { key, value } => {
                self.saved.insert(key, value);
                Ok(())
            }
            Action::Apply { command, .. } => message::to_command(&command)
                .map(drop)
                .map_err(|why| (why.to_string(), "a command as a client has given it".to_owned())),
            Action::Serve { method } if !is_init => {
                let why = format!("it begins to serve {method} too late");
                Err((why, "`serve` in answer to `init` only".to_owned()))
            }
            Action::Serve { .. } | Action::Log { .. } | Action::Done => Ok(()),
        }
    }

    /// Says which events the server made impossible.
    fn remarks(&self, extent: Extent) -> Vec<String> {
        let all = [
            (self.has_set_timer, "`timer` was not tried: the server has set none"),
            (self.has_called, "`reply` was not tried: the server has called no other"),
        ];
        let missing = all.into_iter().filter(|(was_tried, _)| !was_tried);
        match extent {
            Extent::Whole => missing.map(|(_, remark)| remark.to_owned()).collect(),
            Extent::Greeting => Vec::new(),
        }
    }
}

fn start(command: &NodeCommand, lives: &Arc<Lives>) -> Result<Program, Box<Failure>> {
    Program::start(command, lives).map_err(|error| {
        let why = format!("{} cannot be started: {error}", command.program.display());
        Box::new(Failure::new(FailureKind::Crash, why))
    })
}

impl Answer {
    /// Says what is wrong with `result`.
    fn check(&self, result: Value) -> Result<(), serde_json::Error> {
        match self {
            Self::Result(method) => message::check(method, Direction::Result, result),
            Self::Started => serde_json::from_value::<Option<Started>>(result).map(drop),
            Self::State => serde_json::from_value::<StateReply>(result).map(drop),
        }
    }

    fn expected(&self) -> String {
        match self {
            Self::Result(method) => expected_of(method, Direction::Result),
            Self::Started => {
                "a `reply` whose `result` is {\"index\":…,\"term\":…}, or null if the \
                              server does not lead"
                    .to_owned()
            }
            Self::State => "a `reply` whose `result` is {\"term\":…,\"leader\":…}".to_owned(),
        }
    }
}

/// The fields of a message's body.
fn expected_of(method: &str, direction: Direction) -> String {
    let required = message::fields(method, direction).iter().filter(|name| **name != message::HINT);
    let fields = required.map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
    if fields.is_empty() {
        return "any JSON".to_owned();
    }
    match direction {
        Direction::Arguments => format!("`args` with {fields}"),
        Direction::Result => format!("a `reply` whose `result` has {fields}"),
    }
}

/// The failure of a server that answered `event` wrongly, with the `line` that is wrong if it is
/// known.
fn wrong(why: String, event: &str, line: Option<String>, expected: &str) -> Failure {
    let line = line.map(|line| format!("wrong line: {line}"));
    let details = [format!("event: {event}")].into_iter().chain(line);
    Failure {
        details: details.chain([format!("expected: {expected}")]).collect(),
        ..Failure::new(FailureKind::Check, why)
    }
}
