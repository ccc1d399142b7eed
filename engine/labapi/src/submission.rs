//! Defines `Submission`, the registry of the contracts that a package implements.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use labrt::thread;

use crate::call_log::{log_action, log_event, logged_peer};
use crate::host::{self, Factory, Host, Launch};
use crate::json::{self, Codec};
use crate::{Contract, Env, Error, Events, Instance, Object, Process, decode, encoding};

/// A function that starts an object in a node, which is a separate process.
pub type Launcher = Arc<dyn Fn(Launch) -> Arc<dyn Process> + Send + Sync>;

/// A predicate that returns whether the contract with the given name (`Contract::KIND`) is
/// implemented.
type KindFilter = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// A solution that runs as a whole process on the real clock, as in the MapReduce lab. Its
/// arguments are the instructions from the test and a connection to the test. Register a program
/// with [`Submission::provide`].
pub type Program = Arc<dyn Fn(&str, OwnedFd) -> Result<(), Error> + Send + Sync>;

/// The solutions of one package, indexed by the [kinds](Contract::KIND) of their contracts.
///
/// A package's `submission()` function returns a `contracts::Submission`. That type also has the
/// methods [`new`](Self::new) and [`implement`](Self::implement), and converts to this type with
/// `.into()`.
///
/// ```
/// # use std::sync::Arc;
/// # use labapi::doctest::Counter;
/// use labapi::{Contract, Object, Submission};
///
/// struct Stuck(u64);
/// impl Object<Counter> for Stuck {
///     fn call(&self, _: u64) -> u64 {
///         self.0
///     }
/// }
///
/// let make = |first, _env| Arc::new(Stuck(first));
/// let submission = Submission::new("ann").implement::<Counter, _>(make);
/// assert!(submission.has(Counter::KIND));
/// ```
#[derive(Clone)]
pub struct Submission {
    name: String,
    factories: BTreeMap<&'static str, Factory>,
    values: BTreeMap<&'static str, Arc<dyn Any + Send + Sync>>,
    launcher: Option<Launcher>,
    /// Launcher for solutions written in another language, with a filter that selects the contracts
    /// that the launcher handles.
    bridge: Option<(KindFilter, json::Launcher)>,
    captures_state: bool,
}

impl Submission {
    /// Creates a submission that does not implement any contract yet. Reports show its `name`.
    pub fn new(name: impl Into<String>) -> Self {
        let (factories, values) = (BTreeMap::new(), BTreeMap::new());
        let name = name.into();
        Self { name, factories, values, launcher: None, bridge: None, captures_state: false }
    }

    fn bridge_launcher(&self, kind: &str) -> Option<&json::Launcher> {
        let (accepts, launcher) = self.bridge.as_ref()?;
        (accepts(kind) && !self.factories.contains_key(kind)).then_some(launcher)
    }

    /// Registers a solution of the contract `C`, replacing any earlier solution of `C`.
    ///
    /// `make` is called each time a server starts, with the test's [`Init`](Contract::Init) and the
    /// server's [`Env`]. `make` may spawn threads, and should return without waiting for a peer.
    #[must_use]
    pub fn implement<C: Contract, O: Object<C>>(
        mut self,
        make: impl Fn(C::Init, Env<C::Event>) -> Arc<O> + Send + Sync + 'static,
    ) -> Self {
        self.factories.insert(C::KIND, host::factory::<C>(move |init, env| make(init, env)));
        self
    }

    /// Stores `value` as the solution of the contract named `kind`. The value is either a
    /// [`Program`], or any other value that a suite uses directly. A suite can use such a value
    /// only if the suite runs in the submission's process.
    ///
    /// ```
    /// let submission = labapi::Submission::new("mine").provide("answer", 42_u8);
    /// assert_eq!(submission.get::<u8>("answer"), Some(&42));
    /// assert_eq!(submission.get::<String>("answer"), None);
    /// ```
    #[must_use]
    pub fn provide(mut self, kind: &'static str, value: impl Any + Send + Sync) -> Self {
        self.values.insert(kind, Arc::new(value));
        self
    }

    /// Returns the value that was [provided](Self::provide) for `kind`. Returns `None` if there is
    /// no value, if the value is not a `T`, or if the submission runs in other processes.
    pub fn get<T: Any>(&self, kind: &str) -> Option<&T> {
        self.values.get(kind)?.downcast_ref()
    }

    /// Returns the submission's name, which reports show.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the names (`Contract::KIND`) of the contracts that this submission implements in
    /// this process.
    pub fn kinds(&self) -> Vec<String> {
        let only_values = self.values.keys().filter(|kind| !self.factories.contains_key(*kind));
        self.factories.keys().chain(only_values).map(|&kind| kind.to_owned()).collect()
    }

    /// Returns whether this submission implements the contract named `kind`.
    ///
    /// For a Rust submission that runs in other processes, the result is always `true`, because the
    /// only way to find out is to start an object.
    pub fn has(&self, kind: &str) -> bool {
        self.launcher.is_some()
            || self.factories.contains_key(kind)
            || self.values.contains_key(kind)
            || self.bridge_launcher(kind).is_some()
    }

    /// Creates an object of the contract `C` from `init` and `env`. Returns `None` if the
    /// submission has no solution of `C`. If the submission runs in other processes, a missing
    /// solution ends the run instead.
    ///
    /// `name` identifies the object in logs and failure messages. Only tests of a single object
    /// need this method, because a `labkit::Cluster` starts its servers itself.
    ///
    /// The log and the timeline of the run show the object's calls, answers and events, and the
    /// RPCs that it sends to its peers.
    ///
    /// ```
    /// # use labapi::doctest::{Counter, run, submission};
    /// # use labapi::Env;
    /// # run(|_| {
    /// let counter = submission().start::<Counter>("counter", &40, Env::default()).unwrap();
    /// assert_eq!(counter.call(&2), 42);
    /// # });
    /// ```
    pub fn start<C: Contract>(
        &self,
        name: &str,
        init: &C::Init,
        env: Env<C::Event>,
    ) -> Option<Instance<C>> {
        if size_of::<C::Init>() == 0 {
            log_action(format_args!("creates {name}"));
        } else {
            log_action(format_args!("creates {name} from {init:?}"));
        }
        let Env { peers, storage, events } = env;
        let shared_name: Arc<str> = name.into();
        let peers = peers.into_iter().map(|peer| logged_peer(&shared_name, peer)).collect();
        let emitter = Arc::clone(&shared_name);
        let events = Events::new(move |event| {
            log_event(&emitter, &event);
            events.emit(event);
        });
        let instance = self.start_as(0, name, init, Env { peers, storage, events })?;
        Some(instance.logged_as(shared_name))
    }
}

// These methods are for the engine, which hosts the objects.
#[doc(hidden)]
impl Submission {
    /// Creates a submission that starts all its objects in nodes (separate processes) through
    /// `launcher`.
    pub fn remote(launcher: Launcher) -> Self {
        Self { launcher: Some(launcher), ..Self::new("nodes") }
    }

    /// Records whether `factory`, a closure of the submission, captures a value.
    #[must_use]
    pub fn noting_captures<F>(self, factory: &F) -> Self {
        Self { captures_state: self.captures_state || size_of_val(factory) > 0, ..self }
    }

    /// Returns whether a closure that creates objects captures a value. All objects of one process
    /// share that value.
    pub fn captures_state(&self) -> bool {
        self.captures_state
    }

    /// Registers `launcher` for solutions written in another language. The launcher is used for
    /// each contract that `accepts` selects and that has no solution in Rust.
    #[must_use]
    pub fn bridged(
        self,
        accepts: impl Fn(&str) -> bool + Send + Sync + 'static,
        launcher: json::Launcher,
    ) -> Self {
        Self { bridge: Some((Arc::new(accepts), launcher)), ..self }
    }

    /// Creates an object like [`start`](Self::start), as member number `me` of a cluster. `me` is a
    /// server's index in `env.peers`, or a client's number. A solution written in another language
    /// receives this number. Nothing is logged, because the cluster logs what its members do.
    pub fn start_as<C: Contract>(
        &self,
        me: usize,
        name: &str,
        init: &C::Init,
        env: Env<C::Event>,
    ) -> Option<Instance<C>> {
        let Env { peers, storage, events } = env;
        encoding::check_types::<C>();
        let launch = Launch {
            name: name.into(),
            kind: C::KIND.into(),
            gathers_calls: C::GATHERS_CALLS,
            init: encoding::encode_test_value(init),
            peers,
            storage,
            events: Arc::new(move |event| {
                decode(&event).map(|decoded| events.emit(decoded)).is_some()
            }),
        };
        if let Some(launcher) = &self.launcher {
            return Some(Instance::new(launcher(launch)));
        }
        if let Some(launcher) = self.bridge_launcher(C::KIND) {
            return Some(Instance::new(launcher(launch, Codec::for_contract::<C>(), me)));
        }
        let host = self.host(launch, thread::ordinal())?;
        host.ready();
        Some(Instance::new(Arc::new(host)))
    }

    /// Creates an object in this process on behalf of the thread `caller`. Returns `None` if the
    /// submission has no solution of the contract `launch.kind`.
    pub fn host(&self, launch: Launch, caller: u32) -> Option<Host> {
        Some(Host::new(Arc::clone(self.factories.get(&*launch.kind)?), launch, caller))
    }
}

impl fmt::Debug for Submission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Submission").field(&self.name).field(&self.kinds()).finish()
    }
}
