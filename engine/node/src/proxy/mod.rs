//! Implements the judge's proxy for one node process. The proxy queues events for the node and
//! tracks the calls that wait for a response.
//!
//! Only the judge runs this code. It is in this crate because every message of an isolated run goes
//! through it, and every Cargo profile optimizes this crate.

mod connection;
mod outputs;
mod threads;

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};

use labapi::Process;
use labapi::host::Launch;
use labrpc::{RpcError, Service};
use labrt::host::{self, Notify};
use labrt::sync::Slot;
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use labrt::world::{self, Busy};
use protocol::node::{Answer, CONSTRUCTOR_CALL, CallError, Event, NodeCall, Start, Value};
use protocol::{Cause, Clock, Failure, FailureKind};

use self::connection::{Connection, LockstepChannel};
use crate::answer;
use crate::output_reader::Printed;
use crate::spawner::{NodeId, Spawner, StartedNode};

pub use self::connection::PendingFailure;

/// State shared by the nodes of one run.
pub struct SharedState {
    spawner: Spawner,
    /// A hasher that was initialized with the run's secret, which no node may learn.
    secret_hasher: DefaultHasher,
    busy_threads: Mutex<Vec<Busy>>,
    loss_cause: OnceLock<Cause>,
    nodes: Mutex<Vec<Weak<Node>>>,
}

impl SharedState {
    /// Creates the state of a run whose nodes `spawner` starts. The nodes must not learn `secret`.
    pub fn new(spawner: Spawner, secret: &str) -> Self {
        let mut secret_hasher = DefaultHasher::new();
        secret_hasher.write(secret.as_bytes());
        Self {
            spawner,
            secret_hasher,
            busy_threads: Mutex::default(),
            loss_cause: OnceLock::new(),
            nodes: Mutex::default(),
        }
    }

    /// Returns the busy-waiting threads that the nodes have reported, at most one per thread name.
    pub fn busy_threads(&self) -> Vec<Busy> {
        lock(&self.busy_threads).clone()
    }

    /// Returns the cause of the failure, if the run was ended because a node could not start or its
    /// exit status could not be read.
    pub fn loss_cause(&self) -> Option<Cause> {
        self.loss_cause.get().copied()
    }

    /// Kills all nodes, and waits until they have exited.
    pub fn stop_nodes(&self) {
        self.spawner.stop();
        for node in self.running_nodes() {
            node.printed.forward_to_log();
        }
    }

    /// Returns the nodes that the test has not ended.
    fn running_nodes(&self) -> Vec<Arc<Node>> {
        let nodes = lock(&self.nodes).clone();
        nodes.iter().filter_map(Weak::upgrade).filter(|node| !node.inbox().is_stopped).collect()
    }
}

/// The methods and features that a node reports when it is ready.
#[derive(Clone, Debug, Default)]
struct Capabilities {
    /// The full names (`Service.Method`) of the RPC methods that the node serves.
    methods: Vec<String>,
    features: Vec<String>,
}

/// The judge's proxy for one node process, which can host an object of any contract.
pub struct Node {
    common: Arc<SharedState>,
    name: Arc<str>,
    life: NodeId,
    /// Notified when a new event is queued for the node, or when the node is stopped.
    notify: Notify,
    /// Set to `true` when the node has created its object, or to `false` if the submission does not
    /// implement the contract.
    has_object: Slot<bool>,
    capabilities: OnceLock<Capabilities>,
    inbox: Mutex<Inbox>,
    connection: Connection,
    printed: Printed,
}

/// The events that are queued for a node, and the calls and requests that wait for its response.
#[derive(Default)]
struct Inbox {
    events: Vec<Event>,
    /// Events that do not wake the node. They are delivered the next time that the node runs.
    deferred: Vec<Event>,
    /// The time at which the node will run again unless an event wakes it earlier. The time is on
    /// the clock of the node's simulated machine. `None` while the node is running, or if only an
    /// event can wake it.
    wake_time: Option<Duration>,
    next_id: u32,
    calls: BTreeMap<u32, PendingCall<Value>>,
    requests: BTreeMap<u32, PendingCall<Answer>>,
    /// The ordinal numbers of the judge's threads that deliver the node's own RPCs, keyed by the ID
    /// of the RPC.
    rpc_threads: BTreeMap<u32, u32>,
    is_stopped: bool,
}

/// A thread of the judge that waits for the result of a call or an RPC into the node.
struct PendingCall<T> {
    answer: Slot<T>,
    /// The ordinal number of the waiting thread.
    thread: u32,
}

impl Node {
    /// Starts a node process and the thread that communicates with it. Ends the run if the process
    /// cannot be started.
    pub fn spawn(common: &Arc<SharedState>, start: Start, launch: Launch) -> Arc<Self> {
        let name = Arc::clone(&launch.name);
        let started = host::run_frozen(|| common.spawner.begin());
        let StartedNode { life, pipes, printed, is_stuck } = started.unwrap_or_else(|error| {
            fail_internally(format!("cannot start the process for {name}: {error}"))
        });
        let (connection, reports) = match start.clock {
            Clock::Sim => {
                let mut secret = common.secret_hasher.clone();
                life.hash(&mut secret);
                (
                    Connection::Lockstep(Mutex::new(LockstepChannel::new(pipes, secret, is_stuck))),
                    None,
                )
            }
            Clock::Real => {
                let (receiver, sender) = pipes.split();
                (Connection::Streaming(Mutex::new(sender)), Some(receiver))
            }
        };
        // Register the current thread as a pending call, because it waits until the node has
        // created its object.
        let creation_call = PendingCall { answer: Slot::new(), thread: thread::ordinal() };
        let calls = BTreeMap::from([(CONSTRUCTOR_CALL, creation_call)]);
        let events = vec![Event::Start(Box::new(start))];
        let node = Arc::new(Self {
            common: Arc::clone(common),
            name: Arc::clone(&name),
            life,
            notify: Notify::new(),
            has_object: Slot::new(),
            capabilities: OnceLock::new(),
            inbox: Mutex::new(Inbox { events, calls, ..Inbox::default() }),
            connection,
            printed,
        });
        lock(&common.nodes).retain(|node| node.strong_count() > 0);
        lock(&common.nodes).push(Arc::downgrade(&node));
        let thread_node = Arc::clone(&node);
        Builder::new().server(name).name("process").spawn(move || match reports {
            None => thread_node.run_turns(&launch),
            Some(reports) => thread_node.listen(reports, &launch),
        });
        node
    }

    /// Waits until the node has created its object. Ends the run if the submission does not
    /// implement the contract.
    pub fn await_ready(&self) {
        if !self.has_object.wait() {
            let message = "the submission does not implement the API that this suite tests. Check \
                           that `submission()` registers your implementation";
            world::end(Failure::new(FailureKind::NotImplemented, message));
        }
    }

    /// Forwards a peer's RPC request to the node and waits for the response.
    fn forward_request(&self, from: Option<usize>, method: &str, body: &[u8]) -> labrpc::Answer {
        let (answer, from) = (Slot::new(), from.map(|sender| sender as u32));
        let request = PendingCall { answer: answer.clone(), thread: thread::ordinal() };
        let is_posted = self.post(|inbox, id| {
            inbox.requests.insert(id, request);
            Event::Request { id, from, method: method.to_owned(), body: body.to_vec() }
        });
        if !is_posted {
            return Err(RpcError::Failed);
        }
        answer::from_protocol(answer.wait())
    }

    /// Queues the event that `make_event` builds from a new ID. Returns `false` if the node has
    /// been stopped.
    fn post(&self, make_event: impl FnOnce(&mut Inbox, u32) -> Event) -> bool {
        let mut inbox = self.inbox();
        if inbox.is_stopped {
            return false;
        }
        let id = inbox.next_id;
        inbox.next_id += 1;
        let event = make_event(&mut inbox, id);
        inbox.events.push(event);
        if let Connection::Streaming(sender) = &self.connection {
            drop(inbox);
            self.flush_events(sender);
        } else {
            drop(inbox);
            self.notify.notify_one();
        }
        true
    }

    /// Queues `event` so that the node receives it by `deadline`. If the node will run by then
    /// anyway, the event waits until that time. Otherwise, the event wakes the node immediately.
    fn post_by(&self, deadline: Duration, event: Event) {
        if self.inbox().wake_time.is_some_and(|wake_time| wake_time <= deadline) {
            self.inbox().deferred.push(event);
        } else {
            self.post(|_, _| event);
        }
    }

    fn inbox(&self) -> MutexGuard<'_, Inbox> {
        lock(&self.inbox)
    }
}

impl Process for Node {
    fn call(&self, call: NodeCall, timeout: Option<Duration>) -> Option<Value> {
        let (answer, thread) = (Slot::new(), thread::ordinal());
        self.post(|inbox, id| {
            inbox.calls.insert(id, PendingCall { answer: answer.clone(), thread });
            Event::Call { id, call }
        });
        match timeout {
            Some(timeout) => answer.wait_timeout(timeout),
            None => Some(answer.wait()),
        }
    }

    fn tell(&self, call: NodeCall) {
        self.post(|_, id| Event::Call { id, call });
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let service = |full_name: &String| {
            let (name, method) = full_name.split_once('.').unwrap_or(("", full_name));
            let (node, full_name) = (Arc::clone(&self), full_name.clone());
            Service::new(name).relayed_with_sender(method, move |from, body| {
                node.forward_request(from, &full_name, body)
            })
        };
        self.capabilities.get().iter().flat_map(|ready| &ready.methods).map(service).collect()
    }

    fn features(&self) -> Vec<String> {
        self.capabilities.get().map_or_default(|ready| ready.features.clone())
    }

    fn broke(&self, why: &str) -> ! {
        // Use the same wording as `labapi::host`, which reports this mistake within one process.
        let message = format!("{} violated the lab's API: {why}", self.name);
        world::end(Failure::new(FailureKind::Crash, message))
    }

    /// Terminates the node's process. Pending RPC requests from peers fail, but pending calls from
    /// the test keep waiting.
    fn end(&self) {
        let requests = {
            let mut inbox = self.inbox();
            inbox.is_stopped = true;
            std::mem::take(&mut inbox.requests)
        };
        for caller in requests.into_values() {
            caller.answer.set(Err(CallError::Failed));
        }
        self.common.spawner.end(self.life);
        self.notify.notify_one();
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn as_nanos_u64(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

fn fail_internally(message: String) -> ! {
    world::end(Failure::new(FailureKind::Internal, message))
}
