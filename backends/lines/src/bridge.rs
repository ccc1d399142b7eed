//! Connects one process to the run's clock, network and storage, whatever its lab is.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use labrpc::{ClientEnd, RpcError, Service};
use labrt::sync::{Condvar, Mutex};
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};
use labrt::{channel, host, machine, trace, world};
use protocol::{Failure, FailureKind, NodeCommand};
use rand::RngExt;
use serde_json::Value;

use crate::crash::{Crash, Silence};
use crate::lives::{Lives, shown};
use crate::message::{self, Action, Direction, Event, EventKind, ProtocolError};
use crate::program::{NoAnswer, Program};
use crate::short_timers::SHORT_MS;
use crate::storage::Storage;

/// The shortest time of a timer. One that fires at once, again and again, would stop the clock.
const SHORTEST: Duration = Duration::from_micros(100);
/// The longest: a hundred years.
const LONGEST: Duration = Duration::from_hours(24 * 365 * 100);

/// Points of choice that a server in Rust passes, roughly, while it handles an event.
const POINTS: u32 = 10;
/// The shortest delay of an event, and how often the longest is twice as long, as for threads.
const DELAY: Duration = Duration::from_micros(10);
const DOUBLINGS: f64 = 10.0;

/// White space before the JSON of a one-way message. A handler cannot otherwise tell that nobody
/// waits for its answer.
const ONE_WAY: &str = "\t";

pub(super) type Result<T = ()> = std::result::Result<T, ProtocolError>;

/// Starts the processes of a run.
pub struct Launcher {
    /// The command that starts one.
    pub command: NodeCommand,
    /// Where they and their lines are kept.
    pub lives: Arc<Lives>,
    /// The purpose of the run.
    pub mode: Mode,
}

/// The purpose of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// The test's verdict. Events are delayed as often as threads that are delayed at one
    /// scheduling point in so many; never for 0.
    Test(u32),
    /// A check of the protocol. It also refuses doubtful lines that a test lets pass.
    Check,
    /// Finding out whether there is a server at all. The run ends after the first `init`.
    Greeting,
}

/// The settings that a lab's mapping gives one process.
pub(super) struct Setup {
    /// The process's name for people: `server 2`.
    pub(super) name: String,
    pub(super) me: usize,
    /// The lab's own fields of `init`.
    pub(super) init: Value,
    pub(super) peers: Vec<ClientEnd>,
    pub(super) storage: Storage,
    pub(super) rpcs: Rpcs,
}

/// How a lab's RPCs travel. Each function takes the full name of the method first.
#[derive(Clone, Copy)]
pub(super) struct Rpcs {
    /// Methods that are served without a `serve`.
    pub(super) served: &'static [&'static str],
    /// Whether a `message` has `from`.
    pub(super) names_sender: bool,
    pub(super) encode: fn(&str, Direction, Value) -> Vec<u8>,
    pub(super) decode: fn(&str, Direction, &[u8]) -> Option<Value>,
    /// Refuses a body that the lab's checkers could not read.
    pub(super) check: fn(&str, Direction, &Value) -> Result,
}

/// One process, as a part of the run.
pub(super) struct Bridge {
    setup: Setup,
    mode: Mode,
    lives: Arc<Lives>,
    /// None once the process was killed.
    state: Mutex<Option<State>>,
    /// A timer was set or stopped, or the process killed.
    changed: Condvar,
}

/// Takes the `result` of a `reply`.
type Waiter = Box<dyn FnOnce(Value) -> Result + Send>;

struct Timer {
    due: Instant,
    /// The milliseconds that the server has asked for.
    after_ms: f64,
}

struct State {
    program: Program,
    /// Takes the actions that are meant for the test: `emit`, `apply` and `restore`.
    report: Box<dyn Fn(Action) -> Result + Send>,
    timers: BTreeMap<String, Timer>,
    /// Events that wait for their `reply`, by their ids.
    waiting: BTreeMap<u64, Waiter>,
    next_id: u64,
    /// Ids of the `send`s that wait for their answer.
    sent: BTreeSet<u64>,
    methods: BTreeSet<String>,
    /// Whether the process has a seed that was drawn after the run branched.
    has_branched: bool,
}

impl Launcher {
    /// Starts a process and its timers. `report` gets each `emit`, `apply` and `restore`.
    pub(super) fn launch(
        &self,
        setup: Setup,
        report: impl Fn(Action) -> Result + Send + 'static,
    ) -> Arc<Bridge> {
        let started = host::stand_still(|| Program::start(&self.command, &self.lives));
        let program = started.unwrap_or_else(|error| {
            let program = self.command.program.display();
            world::end(Failure::new(FailureKind::Crash, format!("cannot start {program}: {error}")))
        });
        let saved = setup.storage.values();
        let state = Mutex::new(Some(State {
            program,
            report: Box::new(report),
            timers: BTreeMap::new(),
            waiting: BTreeMap::new(),
            next_id: 0,
            has_branched: false,
            sent: BTreeSet::new(),
            methods: setup.rpcs.served.iter().map(|&method| method.to_owned()).collect(),
        }));
        let (servers, seed) = (setup.peers.len(), labrt::rand::rng().random());
        let init = EventKind::Init { me: setup.me, servers, seed, saved, lab: setup.init.clone() };
        let (mode, lives) = (self.mode, Arc::clone(&self.lives));
        let bridge = Arc::new(Bridge { setup, mode, lives, state, changed: Condvar::new() });
        bridge.tell(init);
        if self.mode == Mode::Greeting {
            world::end(());
        }
        let timers = Arc::clone(&bridge);
        Builder::new().name("timers").spawn(move || timers.keep_time());
        bridge
    }
}

impl Bridge {
    /// Tells the process of an event that needs no `reply`.
    pub(super) fn tell(self: &Arc<Self>, event: EventKind) {
        if let Some(state) = &mut *self.state.lock() {
            self.handle(state, event);
        }
    }

    /// Tells the process of the `event` that is made for a new id, and waits for its `reply`.
    /// Returns what `read` makes of the result; none if the process was killed.
    pub(super) fn ask<T: Send + 'static>(
        self: &Arc<Self>,
        event: impl FnOnce(u64) -> EventKind,
        read: impl FnOnce(Value) -> Result<T> + Send + 'static,
    ) -> Option<T> {
        let (sender, answer) = channel::bounded(1);
        {
            let mut state = self.state.lock();
            let state = state.as_mut()?;
            let id = state.next_id;
            state.next_id += 1;
            let waiter = move |result| read(result).map(|it| drop(sender.send(it)));
            state.waiting.insert(id, Box::new(waiter));
            self.handle(state, event(id));
        }
        answer.recv().ok()
    }

    /// Returns the methods that the process serves.
    pub(super) fn services(self: &Arc<Self>) -> Vec<Service> {
        let service = |full: &String| {
            let (name, method) = full.split_once('.').unwrap_or(("", full));
            let (bridge, full) = (Arc::clone(self), full.clone());
            Service::new(name)
                .relayed_with_sender(method, move |from, body| bridge.serve(from, &full, body))
        };
        self.state.lock().iter().flat_map(|state| &state.methods).map(service).collect()
    }

    /// Ends the process, and the waits for its answers.
    pub(super) fn kill(&self) {
        let Some(state) = self.state.lock().take() else { return };
        host::stand_still(|| drop(state.program));
        self.changed.notify_all();
    }

    /// Holds an event up now and then, so that others overtake it. A server in Rust is delayed in
    /// the middle of its own code instead, which cannot be done to another program.
    pub(super) fn delay(&self) {
        let mut rng = labrt::rand::rng();
        if let Mode::Test(one_in @ 1..) = self.mode
            && rng.random_range(0..one_in) < POINTS
        {
            thread::sleep(DELAY.mul_f64(rng.random_range(0.0..DOUBLINGS).exp2()));
        }
    }

    /// Tells the process of an event and does what it says. Returns whether it sends a message.
    fn handle(self: &Arc<Self>, state: &mut State, what: EventKind) -> bool {
        let is_init = matches!(what, EventKind::Init { .. });
        if let EventKind::Reply { id, .. } = &what {
            state.sent.remove(id);
        }
        let branches = !is_init && !state.has_branched && labrt::diagnosis::has_branched();
        state.has_branched |= branches;
        let reseed = branches.then(|| labrt::rand::rng().random());
        let event = Event { now: machine::elapsed().as_secs_f64() * 1e3, reseed, what };
        let answer = host::stand_still(|| state.program.tell(&event));
        if let Err(NoAnswer::Silent(silence)) = answer {
            self.crash(&mut state.program, silence);
        }
        if state.program.has_output() && trace::is_full() {
            self.trace_printed(state.program.take_output().lines());
        }
        let mut actions = answer.unwrap_or_else(|why| {
            let any = r#"actions, each as JSON on a line of its own, the last one {"type":"done"}"#;
            self.fail(&state.program, None, ProtocolError::new(why.to_string(), any))
        });
        let sends = actions.iter().any(|action| matches!(action, Action::Send { .. }));
        // A crash may follow the write, before any other action.
        self.setup.storage.save(&mut actions);
        for (line, action) in actions.into_iter().enumerate() {
            if let Err(error) = self.act(state, action, is_init) {
                self.fail(&state.program, Some(line), error);
            }
        }
        sends
    }

    fn act(self: &Arc<Self>, state: &mut State, action: Action, is_init: bool) -> Result {
        let is_strict = self.mode == Mode::Check;
        let wrong = |why: String, expected| Err(ProtocolError::new(why, expected));
        match action {
            Action::Reply { id, result } => {
                let Some(waiter) = state.waiting.remove(&id) else {
                    let why = format!("it answers event {id}, which expects no answer");
                    return wrong(why, "one `reply` to each event that has an `id`");
                };
                waiter(result)?;
            }
            Action::Send { id, to, method, args } => {
                if let Some(id) = id.filter(|id| is_strict && !state.sent.insert(*id)) {
                    let why = format!("two of its messages have the `id` {id}");
                    return wrong(why, "a new `id` for each `send`");
                }
                self.send(id, to, method, args)?;
            }
            Action::Timer { name, after: None } => {
                state.timers.remove(&name);
                self.changed.notify_all();
            }
            Action::Timer { name, after: Some(after_ms) } => {
                let Ok(after) = Duration::try_from_secs_f64(after_ms / 1e3) else {
                    let why = format!("it sets the timer `{name}` to {after_ms} ms");
                    return wrong(why, "`after` in milliseconds, 0 or more");
                };
                let due = Instant::now() + after.clamp(SHORTEST, LONGEST);
                state.timers.insert(name, Timer { due, after_ms });
                self.changed.notify_all();
            }
            Action::Serve { method } if is_strict && !is_init => {
                let why = format!("it begins to serve {method} too late");
                return wrong(why, "`serve` in answer to `init` only");
            }
            Action::Serve { method } if is_strict && !method.contains('.') => {
                let why = format!("it serves `{method}`, which no message can reach");
                return wrong(why, "a name with a dot, such as `Store.Put`");
            }
            Action::Serve { method } => {
                state.methods.insert(method);
            }
            Action::Emit { .. } | Action::Apply { .. } | Action::Restore { .. } => {
                (state.report)(action)?;
            }
            Action::Log { text } => tracing::info!("{text}"),
            // A greeting only asks whether there is a server, and a starter package is one.
            Action::Todo { text, location } if self.mode != Mode::Greeting => {
                let message = format!("`todo` was reached: {text}");
                let failure = Failure::new(FailureKind::NotImplemented, message);
                world::end(Failure { location, ..failure })
            }
            Action::Todo { .. } | Action::Save { .. } | Action::Done => {}
        }
        Ok(())
    }

    /// Calls a method of a peer, or without an `id` sends it a one-way message.
    fn send(self: &Arc<Self>, id: Option<u64>, to: usize, method: String, args: Value) -> Result {
        let Setup { ref peers, rpcs, .. } = self.setup;
        let peer = peers.get(to).cloned().ok_or_else(|| {
            let servers = peers.len();
            let why = format!("it sends to server {to}, but the number of servers is {servers}");
            ProtocolError::new(why, "a `to` below that number")
        })?;
        (rpcs.check)(&method, Direction::Arguments, &args)?;
        let Some(id) = id else {
            // A thread that sends after its server's crash stops for good; this one holds the lock.
            let body = message::body(format!("{ONE_WAY}{args}"));
            Builder::new().name("send").spawn(move || peer.post(&method, body));
            return Ok(());
        };
        let (bridge, args) = (Arc::clone(self), (rpcs.encode)(&method, Direction::Arguments, args));
        Builder::new().name("call").spawn(move || {
            let result =
                peer.exchange(&method, args).inspect_err(|error| error.keep_as_clue(None)).ok();
            let result = result.and_then(|body| (rpcs.decode)(&method, Direction::Result, &body));
            bridge.delay();
            bridge.tell(EventKind::Reply { id, result });
        });
        Ok(())
    }

    /// Hands the process a peer's message, and waits for the answer if the peer does.
    fn serve(self: &Arc<Self>, from: Option<usize>, method: &str, body: &[u8]) -> labrpc::Answer {
        let rpcs = self.setup.rpcs;
        let from = from.filter(|_| rpcs.names_sender);
        let message = |id, args| EventKind::Message { id, from, method: method.to_owned(), args };
        self.delay();
        if let Some(Ok(args)) = body.strip_prefix(ONE_WAY.as_bytes()).map(serde_json::from_slice) {
            self.tell(message(None, args));
            return Ok(message::body(Value::Null.to_string()));
        }
        let args = (rpcs.decode)(method, Direction::Arguments, body).ok_or_else(|| {
            RpcError::Codec(format!("the arguments of {method} are of another type"))
        })?;
        let method = method.to_owned();
        let read = move |result| {
            (rpcs.check)(&method, Direction::Result, &result)?;
            Ok((rpcs.encode)(&method, Direction::Result, result))
        };
        self.ask(|id| message(Some(id), args), read).ok_or(RpcError::Failed)
    }

    /// Lets timers run out, until the process is killed.
    fn keep_time(self: &Arc<Self>) {
        let mut guard = self.state.lock();
        while let Some(state) = &mut *guard {
            let first = state.timers.iter().min_by_key(|(_, timer)| timer.due);
            let Some((name, &Timer { due, after_ms })) = first else {
                guard = self.changed.wait(guard);
                continue;
            };
            let (name, left) = (name.clone(), due.duration_since(Instant::now()));
            if left.is_zero() {
                state.timers.remove(&name);
                let short = (after_ms < SHORT_MS).then(|| name.clone());
                let sends = self.handle(state, EventKind::Timer { name });
                if let Some(name) = short {
                    self.lives.count_short_timer(&name, after_ms, sends);
                }
            } else {
                guard = self.changed.wait_timeout(guard, left).0;
            }
        }
    }

    /// Adds lines that the process has printed to the trace, if the run has one.
    fn trace_printed<'a>(&self, lines: impl IntoIterator<Item = &'a str>) {
        let (now, label) = (machine::elapsed(), format!("{}/print", self.setup.name));
        lines.into_iter().for_each(|line| node::prints::record(now, &label, line.as_bytes()));
    }

    /// Ends the run, since the process has ended or hangs.
    fn crash(&self, program: &mut Program, silence: Silence) -> ! {
        let text = program.take_output();
        let printed: Vec<&str> = text.lines().collect();
        let (failure, before_report) = host::stand_still(|| {
            let crash = Crash {
                name: &self.setup.name,
                silence,
                event: shown(&program.event),
                printed: &printed,
                is_confined: !program.command.seal.is_empty(),
                sources: program.sources(),
            };
            crash.explain()
        });
        self.trace_printed(printed[..before_report].iter().copied());
        world::end(failure)
    }

    /// Ends the run, since the process has broken the protocol. `line` is the index of the wrong
    /// line in its latest answer, if that is known.
    fn fail(&self, program: &Program, line: Option<usize>, error: ProtocolError) -> ! {
        let ProtocolError { why, expected } = error;
        let line = line.and_then(|at| program.answer.split(|byte| *byte == b'\n').nth(at));
        let mut details = vec![format!("event: {}", shown(&program.event))];
        details.extend(line.map(|line| format!("wrong line: {}", shown(line))));
        details.push(format!("expected: {expected}"));
        let message = match self.mode {
            Mode::Test(_) => format!("the program of {} failed: {why}", self.setup.name),
            Mode::Check | Mode::Greeting => why,
        };
        world::end(Failure { details, ..Failure::new(FailureKind::Crash, message) })
    }
}
