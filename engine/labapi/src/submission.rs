//! The contracts that a package implements.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use labrt::thread;

use crate::host::{self, Factory, Host, Launch};
use crate::{Contract, Env, Error, Instance, Object, Process, decode, encode};

/// Makes objects in nodes.
pub type Launcher = Arc<dyn Fn(Launch) -> Arc<dyn Process> + Send + Sync>;

/// A solution that is a whole process, on the real clock. It gets its instructions as the test has
/// written them, and a connection to the test.
pub type Program = Arc<dyn Fn(&str, OwnedFd) -> Result<(), Error> + Send + Sync>;

/// A name, and solutions by the kinds of their contracts.
#[derive(Clone)]
pub struct Submission {
    name: String,
    factories: BTreeMap<&'static str, Factory>,
    values: BTreeMap<&'static str, Arc<dyn Any + Send + Sync>>,
    launcher: Option<Launcher>,
}

impl Submission {
    /// A submission that implements nothing yet.
    pub fn new(name: impl Into<String>) -> Self {
        let (factories, values) = (BTreeMap::new(), BTreeMap::new());
        Self { name: name.into(), factories, values, launcher: None }
    }

    /// A submission all of whose objects live in nodes.
    pub fn remote(launcher: Launcher) -> Self {
        Self { launcher: Some(launcher), ..Self::new("nodes") }
    }

    /// Implements the contract `C` by the objects that `make` makes.
    #[must_use]
    pub fn implement<C: Contract, O: Object<C>>(
        mut self,
        make: impl Fn(C::Init, Env<C::Event>) -> Arc<O> + Send + Sync + 'static,
    ) -> Self {
        self.factories.insert(C::KIND, host::factory::<C>(move |init, env| make(init, env)));
        self
    }

    /// Keeps `value` for the contract of this kind: a [`Program`], or what a suite calls directly
    /// where it shares the process.
    #[must_use]
    pub fn provide(mut self, kind: &'static str, value: impl Any + Send + Sync) -> Self {
        self.values.insert(kind, Arc::new(value));
        self
    }

    /// Returns what was [provided](Self::provide) for `kind`.
    pub fn get<T: Any>(&self, kind: &str) -> Option<&T> {
        self.values.get(kind)?.downcast_ref()
    }

    /// The submission's name, for reports.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The kinds of the contracts that it implements in this process.
    pub fn kinds(&self) -> Vec<String> {
        let only_values = self.values.keys().filter(|kind| !self.factories.contains_key(*kind));
        self.factories.keys().chain(only_values).map(|&kind| kind.to_owned()).collect()
    }

    /// Whether it implements the contract of this kind. Of nodes, only the start of one tells.
    pub fn has(&self, kind: &str) -> bool {
        self.launcher.is_some()
            || self.factories.contains_key(kind)
            || self.values.contains_key(kind)
    }

    /// Makes an object with this name for people; none when it has no solution of `C`.
    pub fn start<C: Contract>(
        &self,
        name: &str,
        init: &C::Init,
        Env { peers, storage, events }: Env<C::Event>,
    ) -> Option<Instance<C>> {
        let launch = Launch {
            name: name.into(),
            kind: C::KIND.into(),
            gathers_calls: C::GATHERS_CALLS,
            init: encode(init),
            peers,
            storage,
            events: Arc::new(move |event| decode(&event).map(|it| events.emit(it)).is_some()),
        };
        if let Some(launcher) = &self.launcher {
            return Some(Instance::new(launcher(launch)));
        }
        let host = self.host(launch, thread::ordinal())?;
        host.ready();
        Some(Instance::new(Arc::new(host)))
    }

    /// Makes an object in this process, for `caller`; none when it has no solution of that kind.
    pub fn host(&self, launch: Launch, caller: u32) -> Option<Host> {
        Some(Host::new(Arc::clone(self.factories.get(&*launch.kind)?), launch, caller))
    }
}

impl fmt::Debug for Submission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Submission").field(&self.name).field(&self.kinds()).finish()
    }
}
