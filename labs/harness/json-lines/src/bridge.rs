//! Connects a server process to the run's clock, network and storage. This code is the same for all
//! labs.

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

use crate::crash::{Crash, FailureMode};
use crate::message::{self, Action, Direction, Event, EventKind, ProtocolError};
use crate::program::{ResponseError, ServerProcess};
use crate::short_timers::SHORT_TIMER_MS;
use crate::storage::Storage;
use crate::transcript::{Lives, display_line};

/// Minimum duration of a timer. A timer that repeatedly fired with no delay would keep simulated
/// time from advancing.
const MIN_TIMER_DURATION: Duration = Duration::from_micros(100);
/// Maximum duration of a timer (100 years).
const MAX_TIMER_DURATION: Duration = Duration::from_hours(24 * 365 * 100);

/// Approximate number of scheduling points that a server written in Rust passes while it handles
/// one event.
const SCHEDULING_POINTS_PER_EVENT: u32 = 10;
/// Minimum duration of a random event delay. Events use the same range of delays as the scheduler
/// uses for threads.
const MIN_EVENT_DELAY: Duration = Duration::from_micros(10);
/// The maximum event delay is `MIN_EVENT_DELAY` doubled this many times.
const MAX_DELAY_DOUBLINGS: f64 = 10.0;

/// Whitespace prefix that marks the JSON body of a one-way message. The receiving handler has no
/// other way to detect that the sender expects no response.
const ONE_WAY_PREFIX: &str = "\t";

pub(super) type Result<T = ()> = std::result::Result<T, ProtocolError>;

/// Starts the server processes of a run.
pub struct Launcher {
    /// The command that starts a server process.
    pub command: NodeCommand,
    /// The record of the run's server processes and of all lines exchanged with them.
    pub lives: Arc<Lives>,
    /// The purpose of the run.
    pub mode: Mode,
}

/// The purpose of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// A normal test run, which produces a verdict. The field `n` sets how often events get a
    /// random delay, and 0 disables the delays. The delays imitate a scheduler that delays the
    /// threads of a Rust server at one in `n` scheduling points.
    Test(u32),
    /// A check that the server follows the protocol. This mode also rejects questionable lines that
    /// a normal test accepts.
    Check,
    /// A check that the command starts a server at all. The run ends after the first `init` event.
    Greeting,
}

/// The lab-specific configuration of one server process.
pub(super) struct ProcessConfig {
    /// The name of the process in messages, such as `server 2`.
    pub(super) name: String,
    pub(super) me: usize,
    /// The lab-specific fields of the `init` event.
    pub(super) init_fields: Value,
    pub(super) peers: Vec<ClientEnd>,
    pub(super) storage: Storage,
    pub(super) rpc_codec: RpcCodec,
}

/// Defines how a lab's RPCs are encoded, decoded and validated. The first argument of each function
/// is the full name of the RPC method.
#[derive(Clone, Copy)]
pub(super) struct RpcCodec {
    /// The RPC methods that a server handles by default, without registering them with a `serve`
    /// action.
    pub(super) default_methods: &'static [&'static str],
    /// Whether `message` events include the `from` field.
    pub(super) includes_sender: bool,
    pub(super) encode: fn(&str, Direction, Value) -> Vec<u8>,
    pub(super) decode: fn(&str, Direction, &[u8]) -> Option<Value>,
    /// Returns an error for an RPC body that the lab's checkers could not parse.
    pub(super) validate: fn(&str, Direction, &Value) -> Result,
}

/// Connects one server process to the run. It sends events to the process and executes the actions
/// in the responses.
pub(super) struct Bridge {
    config: ProcessConfig,
    mode: Mode,
    lives: Arc<Lives>,
    /// The process and its mutable state, or `None` after the process has been killed.
    state: Mutex<Option<BridgeState>>,
    /// Notified when a timer is set or cancelled, or when the process is killed.
    timers_changed: Condvar,
}

/// A callback that receives the `result` field of a `reply` action.
type ReplyCallback = Box<dyn FnOnce(Value) -> Result + Send>;

struct Timer {
    due: Instant,
    /// The timer duration that the server requested, in milliseconds.
    after_ms: f64,
}

struct BridgeState {
    program: ServerProcess,
    /// Callback for the actions that are addressed to the test, which are `emit`, `apply` and
    /// `restore`.
    on_test_action: Box<dyn Fn(Action) -> Result + Send>,
    timers: BTreeMap<String, Timer>,
    /// Callbacks for the events that have not yet received a `reply`, keyed by event ID.
    reply_callbacks: BTreeMap<u64, ReplyCallback>,
    next_id: u64,
    /// IDs of the `send` actions that have not yet received a response. They are tracked only in
    /// `Mode::Check`.
    pending_sends: BTreeSet<u64>,
    served_methods: BTreeSet<String>,
    /// Whether the process has received a new random seed since `grader replay --why` branched the
    /// run.
    is_reseeded: bool,
}

impl Launcher {
    /// Starts a server process, sends it the `init` event, and spawns its timer thread.
    /// `on_test_action` is called for each `emit`, `apply` and `restore` action.
    pub(super) fn launch(
        &self,
        config: ProcessConfig,
        on_test_action: impl Fn(Action) -> Result + Send + 'static,
    ) -> Arc<Bridge> {
        let start_result = host::run_frozen(|| ServerProcess::start(&self.command, &self.lives));
        let program = start_result.unwrap_or_else(|error| {
            let program = self.command.program.display();
            world::end(Failure::new(
                FailureKind::Crash,
                format!("cannot start the server program `{program}`: {error}"),
            ))
        });
        let saved = config.storage.values();
        let state = Mutex::new(Some(BridgeState {
            program,
            on_test_action: Box::new(on_test_action),
            timers: BTreeMap::new(),
            reply_callbacks: BTreeMap::new(),
            next_id: 0,
            is_reseeded: false,
            pending_sends: BTreeSet::new(),
            served_methods: config
                .rpc_codec
                .default_methods
                .iter()
                .map(|&method| method.to_owned())
                .collect(),
        }));
        let (servers, seed) = (config.peers.len(), labrt::rand::rng().random());
        let init = EventKind::Init {
            me: config.me,
            servers,
            seed,
            saved,
            lab: config.init_fields.clone(),
        };
        let (mode, lives) = (self.mode, Arc::clone(&self.lives));
        let bridge =
            Arc::new(Bridge { config, mode, lives, state, timers_changed: Condvar::new() });
        bridge.notify(init);
        if self.mode == Mode::Greeting {
            world::end(());
        }
        let timers = Arc::clone(&bridge);
        Builder::new().name("timers").spawn(move || timers.run_timers());
        bridge
    }
}

impl Bridge {
    /// Sends the process an event that needs no `reply`. Does nothing if the process has been
    /// killed.
    pub(super) fn notify(self: &Arc<Self>, event: EventKind) {
        if let Some(state) = &mut *self.state.lock() {
            self.deliver_event(state, event);
        }
    }

    /// Sends the process an event and waits for the `reply`. `make_event` builds the event from a
    /// new ID, and `parse_result` converts the result in the reply. Returns `None` if the process
    /// was killed.
    pub(super) fn request<T: Send + 'static>(
        self: &Arc<Self>,
        make_event: impl FnOnce(u64) -> EventKind,
        parse_result: impl FnOnce(Value) -> Result<T> + Send + 'static,
    ) -> Option<T> {
        let (sender, receiver) = channel::bounded(1);
        {
            let mut state = self.state.lock();
            let state = state.as_mut()?;
            let id = state.next_id;
            state.next_id += 1;
            let callback = move |result| parse_result(result).map(|value| drop(sender.send(value)));
            state.reply_callbacks.insert(id, Box::new(callback));
            self.deliver_event(state, make_event(id));
        }
        receiver.recv().ok()
    }

    /// Returns an RPC service for each method that the process handles.
    pub(super) fn services(self: &Arc<Self>) -> Vec<Service> {
        let to_service = |full_name: &String| {
            let (name, method) = full_name.split_once('.').unwrap_or(("", full_name));
            let (bridge, full_name) = (Arc::clone(self), full_name.clone());
            Service::new(name).relayed_with_sender(method, move |from, body| {
                bridge.handle_rpc(from, &full_name, body)
            })
        };
        self.state.lock().iter().flat_map(|state| &state.served_methods).map(to_service).collect()
    }

    /// Kills the process, and wakes all callers that are waiting for a reply from it.
    pub(super) fn kill(&self) {
        let Some(state) = self.state.lock().take() else { return };
        host::run_frozen(|| drop(state.program));
        self.timers_changed.notify_all();
    }

    /// Occasionally sleeps before an event is delivered, so that other events can overtake the
    /// event. The scheduler can delay the threads of a Rust server, but cannot delay an external
    /// program. This sleep replaces those delays.
    pub(super) fn maybe_delay(&self) {
        let mut rng = labrt::rand::rng();
        if let Mode::Test(one_in @ 1..) = self.mode
            && rng.random_range(0..one_in) < SCHEDULING_POINTS_PER_EVENT
        {
            thread::sleep(
                MIN_EVENT_DELAY.mul_f64(rng.random_range(0.0..MAX_DELAY_DOUBLINGS).exp2()),
            );
        }
    }

    /// Sends an event to the process and executes the actions in its response. Returns whether the
    /// actions include a `send`.
    fn deliver_event(self: &Arc<Self>, state: &mut BridgeState, kind: EventKind) -> bool {
        let is_init = matches!(kind, EventKind::Init { .. });
        if let EventKind::Reply { id, .. } = &kind {
            state.pending_sends.remove(id);
        }
        let needs_reseed = !is_init && !state.is_reseeded && labrt::diagnosis::has_branched();
        state.is_reseeded |= needs_reseed;
        let reseed = needs_reseed.then(|| labrt::rand::rng().random());
        let event = Event { now: machine::elapsed().as_secs_f64() * 1e3, reseed, kind };
        let response = host::run_frozen(|| state.program.send_event(&event));
        if let Err(ResponseError::Unresponsive(failure_mode)) = response {
            self.fail_with_crash(&mut state.program, failure_mode);
        }
        if state.program.has_output() && trace::is_full() {
            self.trace_printed(state.program.take_output().lines());
        }
        let mut actions = response.unwrap_or_else(|error| {
            let expected = r#"one JSON action per line, followed by the line {"type":"done"}"#;
            self.fail_protocol(
                &state.program,
                None,
                ProtocolError::new(error.to_string(), expected),
            )
        });
        let has_send = actions.iter().any(|action| matches!(action, Action::Send { .. }));
        // Persist all `save` actions first. The test may crash the server right after the write to
        // storage, before any other action takes effect.
        self.config.storage.save(&mut actions);
        for (line, action) in actions.into_iter().enumerate() {
            if let Err(error) = self.execute_action(state, action, is_init) {
                self.fail_protocol(&state.program, Some(line), error);
            }
        }
        has_send
    }

    fn execute_action(
        self: &Arc<Self>,
        state: &mut BridgeState,
        action: Action,
        is_init: bool,
    ) -> Result {
        let is_strict = self.mode == Mode::Check;
        match action {
            Action::Reply { id, result } => {
                let Some(callback) = state.reply_callbacks.remove(&id) else {
                    let reason = format!(
                        "the program sent a `reply` to event {id}, but that event is not waiting \
                         for a reply"
                    );
                    return Err(ProtocolError::new(
                        reason,
                        "exactly one `reply` for each event that has an `id`",
                    ));
                };
                callback(result)?;
            }
            Action::Send { id, to, method, args } => {
                if let Some(id) = id.filter(|id| is_strict && !state.pending_sends.insert(*id)) {
                    let reason = format!("the program used the `id` {id} in two `send` actions");
                    return Err(ProtocolError::new(
                        reason,
                        "a different `id` in each `send` action",
                    ));
                }
                self.send_rpc(id, to, method, args)?;
            }
            Action::Timer { name, after: None } => {
                state.timers.remove(&name);
                self.timers_changed.notify_all();
            }
            Action::Timer { name, after: Some(after_ms) } => {
                let Ok(after) = Duration::try_from_secs_f64(after_ms / 1e3) else {
                    let reason = format!(
                        "the program set the timer `{name}` to an invalid duration of {after_ms} ms"
                    );
                    return Err(ProtocolError::new(
                        reason,
                        "a duration of 0 or more milliseconds in the field `after`",
                    ));
                };
                let due = Instant::now() + after.clamp(MIN_TIMER_DURATION, MAX_TIMER_DURATION);
                state.timers.insert(name, Timer { due, after_ms });
                self.timers_changed.notify_all();
            }
            Action::Serve { method } if is_strict && !is_init => {
                let reason = format!(
                    "the program sent a `serve` action for the method `{method}` after its \
                     response to `init`"
                );
                return Err(ProtocolError::new(
                    reason,
                    "`serve` actions only in the response to the `init` event",
                ));
            }
            Action::Serve { method } if is_strict && !method.contains('.') => {
                let reason = format!(
                    "the program sent a `serve` action for `{method}`, but no message can reach a \
                     method whose name has no dot"
                );
                return Err(ProtocolError::new(
                    reason,
                    "a method name with a dot, such as `Store.Put`",
                ));
            }
            Action::Serve { method } => {
                state.served_methods.insert(method);
            }
            Action::Emit { .. } | Action::Apply { .. } | Action::Restore { .. } => {
                (state.on_test_action)(action)?;
            }
            Action::Log { text } => tracing::info!("{text}"),
            // Ignore `todo` in `Mode::Greeting`. That mode only checks that a server starts, and an
            // unfinished starter package must pass the check.
            Action::Todo { text, location } if self.mode != Mode::Greeting => {
                let message = format!("the program reached a `todo`: {text}");
                let failure = Failure::new(FailureKind::NotImplemented, message);
                world::end(Failure { location, ..failure })
            }
            Action::Todo { .. } | Action::Save { .. } | Action::Done => {}
        }
        Ok(())
    }

    /// Sends an RPC to a peer on a new thread. If `id` is `None`, sends a one-way message, which
    /// gets no response.
    fn send_rpc(
        self: &Arc<Self>,
        id: Option<u64>,
        to: usize,
        method: String,
        args: Value,
    ) -> Result {
        let ProcessConfig { ref peers, rpc_codec, .. } = self.config;
        let peer = peers.get(to).cloned().ok_or_else(|| {
            let servers = peers.len();
            let reason = format!(
                "the program sent a message to server {to}, but the number of servers is {servers}"
            );
            ProtocolError::new(
                reason,
                "a `send` action in which `to` is less than the number of servers",
            )
        })?;
        (rpc_codec.validate)(&method, Direction::Request, &args)?;
        let Some(id) = id else {
            // Send from a new thread. A thread that sends after its server has crashed blocks
            // forever, and the current thread holds the state lock.
            let body = message::json_body(format!("{ONE_WAY_PREFIX}{args}"));
            Builder::new().name("send").spawn(move || peer.post(&method, body));
            return Ok(());
        };
        let (bridge, args) =
            (Arc::clone(self), (rpc_codec.encode)(&method, Direction::Request, args));
        Builder::new().name("call").spawn(move || {
            let result =
                peer.exchange(&method, args).inspect_err(|error| error.keep_as_clue(None)).ok();
            let result =
                result.and_then(|body| (rpc_codec.decode)(&method, Direction::Reply, &body));
            bridge.maybe_delay();
            bridge.notify(EventKind::Reply { id, result });
        });
        Ok(())
    }

    /// Delivers a peer's RPC to the process. Waits for the response, unless the RPC is a one-way
    /// message.
    fn handle_rpc(
        self: &Arc<Self>,
        from: Option<usize>,
        method: &str,
        body: &[u8],
    ) -> labrpc::Answer {
        let rpc_codec = self.config.rpc_codec;
        let from = from.filter(|_| rpc_codec.includes_sender);
        let make_event =
            |id, args| EventKind::Message { id, from, method: method.to_owned(), args };
        self.maybe_delay();
        if let Some(Ok(args)) =
            body.strip_prefix(ONE_WAY_PREFIX.as_bytes()).map(serde_json::from_slice)
        {
            self.notify(make_event(None, args));
            return Ok(message::json_body(Value::Null.to_string()));
        }
        let args = (rpc_codec.decode)(method, Direction::Request, body).ok_or_else(|| {
            RpcError::Codec(format!("the arguments of `{method}` do not have the expected type"))
        })?;
        let method = method.to_owned();
        let encode_result = move |result| {
            (rpc_codec.validate)(&method, Direction::Reply, &result)?;
            Ok((rpc_codec.encode)(&method, Direction::Reply, result))
        };
        self.request(|id| make_event(Some(id), args), encode_result).ok_or(RpcError::Failed)
    }

    /// Delivers a `timer` event whenever a timer expires. Returns when the process is killed.
    fn run_timers(self: &Arc<Self>) {
        let mut guard = self.state.lock();
        while let Some(state) = &mut *guard {
            let next_timer = state.timers.iter().min_by_key(|(_, timer)| timer.due);
            let Some((name, &Timer { due, after_ms })) = next_timer else {
                guard = self.timers_changed.wait(guard);
                continue;
            };
            let (name, remaining) = (name.clone(), due.duration_since(Instant::now()));
            if remaining.is_zero() {
                state.timers.remove(&name);
                let short_timer_name = (after_ms < SHORT_TIMER_MS).then(|| name.clone());
                let has_send = self.deliver_event(state, EventKind::Timer { name });
                if let Some(name) = short_timer_name {
                    self.lives.count_short_timer(&name, after_ms, has_send);
                }
            } else {
                guard = self.timers_changed.wait_timeout(guard, remaining).0;
            }
        }
    }

    /// Adds lines that the process has printed to the run's trace, if tracing is enabled.
    fn trace_printed<'a>(&self, lines: impl IntoIterator<Item = &'a str>) {
        let (now, label) = (machine::elapsed(), format!("{}/print", self.config.name));
        lines.into_iter().for_each(|line| node::prints::record(now, &label, line.as_bytes()));
    }

    /// Ends the run with a failure, because the process has exited or hangs.
    fn fail_with_crash(&self, program: &mut ServerProcess, failure_mode: FailureMode) -> ! {
        let text = program.take_output();
        let printed: Vec<&str> = text.lines().collect();
        let (failure, traceback_start) = host::run_frozen(|| {
            let crash = Crash {
                name: &self.config.name,
                failure_mode,
                event: display_line(&program.event),
                printed_lines: &printed,
                is_confined: !program.command.seal.is_empty(),
                sources: program.sources(),
            };
            crash.to_failure()
        });
        self.trace_printed(printed[..traceback_start].iter().copied());
        world::end(failure)
    }

    /// Ends the run with a failure, because the process has violated the protocol. `line` is the
    /// index of the invalid line in the latest response of the process, if known.
    fn fail_protocol(
        &self,
        program: &ServerProcess,
        line: Option<usize>,
        error: ProtocolError,
    ) -> ! {
        let ProtocolError { reason, expected, key } = error;
        let line = line.and_then(|index| program.response.split(|byte| *byte == b'\n').nth(index));
        let mut details = vec![format!("event: {}", display_line(&program.event))];
        details.extend(line.map(|line| format!("invalid line: {}", display_line(line))));
        details.push(format!("expected: {expected}"));
        let message = match self.mode {
            Mode::Test(_) => format!("{} failed: {reason}", self.config.name),
            Mode::Check | Mode::Greeting => reason,
        };
        world::end(Failure { details, key, ..Failure::new(FailureKind::Crash, message) })
    }
}
