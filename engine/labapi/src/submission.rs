//! The contracts that a package implements.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use labrt::thread;

use crate::host::{self, Factory, Host, Launch};
use crate::json::{self, Codec};
use crate::{Contract, Env, Error, Instance, Object, Process, decode, encoding};

/// Makes objects in nodes.
#[doc(hidden)]
pub type Launcher = Arc<dyn Fn(Launch) -> Arc<dyn Process> + Send + Sync>;

/// Says whether a kind of contract is implemented.
type Accepts = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// A solution that is a whole process on the real clock, as in MapReduce. Its arguments are the
/// instructions that the test has written, and a connection to the test. Hand it in with
/// [`Submission::provide`].
pub type Program = Arc<dyn Fn(&str, OwnedFd) -> Result<(), Error> + Send + Sync>;

/// The solutions of one package, by the [kinds](Contract::KIND) of their contracts.
///
/// A package's `submission()` function returns a `contracts::Submission`. That type has the same
/// [`new`](Self::new) and [`implement`](Self::implement), and becomes this one with `.into()`.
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
    /// Makes the objects of the kinds that it accepts, in another language.
    bridge: Option<(Accepts, json::Launcher)>,
}

impl Submission {
    /// Returns a submission that implements nothing yet. Reports show its `name`.
    pub fn new(name: impl Into<String>) -> Self {
        let (factories, values) = (BTreeMap::new(), BTreeMap::new());
        Self { name: name.into(), factories, values, launcher: None, bridge: None }
    }

    /// A submission all of whose objects live in nodes.
    #[doc(hidden)]
    pub fn remote(launcher: Launcher) -> Self {
        Self { launcher: Some(launcher), ..Self::new("nodes") }
    }

    /// Lets `launcher` make the objects of each kind that `accepts` picks and that has no solution
    /// in Rust.
    #[doc(hidden)]
    #[must_use]
    pub fn bridged(
        self,
        accepts: impl Fn(&str) -> bool + Send + Sync + 'static,
        launcher: json::Launcher,
    ) -> Self {
        Self { bridge: Some((Arc::new(accepts), launcher)), ..self }
    }

    fn bridge_of(&self, kind: &str) -> Option<&json::Launcher> {
        let (accepts, launcher) = self.bridge.as_ref()?;
        (accepts(kind) && !self.factories.contains_key(kind)).then_some(launcher)
    }

    /// Adds a solution of the contract `C`, in place of an earlier one. `make` is called at each
    /// start of a server, with the test's [`Init`](Contract::Init) and the server's [`Env`]. It may
    /// start threads, and should return without waiting for a peer.
    #[must_use]
    pub fn implement<C: Contract, O: Object<C>>(
        mut self,
        make: impl Fn(C::Init, Env<C::Event>) -> Arc<O> + Send + Sync + 'static,
    ) -> Self {
        self.factories.insert(C::KIND, host::factory::<C>(move |init, env| make(init, env)));
        self
    }

    /// Stores `value` as the solution of the contract named `kind`. It is a [`Program`], or
    /// anything that a suite calls directly where it shares the submission's process.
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

    /// Returns the value that was [provided](Self::provide) for `kind`. It is `None` if there is no
    /// value, if the value is not a `T`, or if the submission runs in other processes.
    pub fn get<T: Any>(&self, kind: &str) -> Option<&T> {
        self.values.get(kind)?.downcast_ref()
    }

    /// Returns the submission's name, which reports show.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the kinds of the contracts that it implements in this process.
    pub fn kinds(&self) -> Vec<String> {
        let only_values = self.values.keys().filter(|kind| !self.factories.contains_key(*kind));
        self.factories.keys().chain(only_values).map(|&kind| kind.to_owned()).collect()
    }

    /// Returns whether it implements the contract named `kind`. For a submission that runs in other
    /// processes this is always `true`, since only a start can tell.
    pub fn has(&self, kind: &str) -> bool {
        self.launcher.is_some()
            || self.factories.contains_key(kind)
            || self.values.contains_key(kind)
            || self.bridge_of(kind).is_some()
    }

    /// Makes an object of the contract `C`; `None` if the submission has no solution of `C`.
    ///
    /// `name` is the object's name in logs and failures. The object is made from `init` and `env`.
    /// Only tests of a single object need this: a `labkit::Cluster` starts its own servers.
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
        self.start_as(0, name, init, env)
    }

    /// Like [`start`](Self::start), for the member `me` of a cluster: a server's index in
    /// `env.peers`, or a client's number. A solution in another language is told that number.
    #[doc(hidden)]
    pub fn start_as<C: Contract>(
        &self,
        me: usize,
        name: &str,
        init: &C::Init,
        env: Env<C::Event>,
    ) -> Option<Instance<C>> {
        let Env { peers, storage, events } = env;
        encoding::check::<C>();
        let launch = Launch {
            name: name.into(),
            kind: C::KIND.into(),
            gathers_calls: C::GATHERS_CALLS,
            init: encoding::of_test(init),
            peers,
            storage,
            events: Arc::new(move |event| decode(&event).map(|it| events.emit(it)).is_some()),
        };
        if let Some(launcher) = &self.launcher {
            return Some(Instance::new(launcher(launch)));
        }
        if let Some(launcher) = self.bridge_of(C::KIND) {
            return Some(Instance::new(launcher(launch, Codec::of::<C>(), me)));
        }
        let host = self.host(launch, thread::ordinal())?;
        host.ready();
        Some(Instance::new(Arc::new(host)))
    }

    /// Makes an object in this process, for `caller`; none when it has no solution of that kind.
    #[doc(hidden)]
    pub fn host(&self, launch: Launch, caller: u32) -> Option<Host> {
        Some(Host::new(Arc::clone(self.factories.get(&*launch.kind)?), launch, caller))
    }
}

impl fmt::Debug for Submission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Submission").field(&self.name).field(&self.kinds()).finish()
    }
}
