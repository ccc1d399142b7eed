//! Defines `Submission`, with which a package registers the contracts that it implements.

use std::fmt;
use std::sync::Arc;

use labapi::{Contract, Env, Object};

use crate::bank::{self, Bank};
use crate::kv::{self, KvClient, KvServer};
#[cfg(feature = "mapreduce")]
pub use crate::mapreduce::process::MapReduce;
#[cfg(feature = "mapreduce")]
use crate::mapreduce::{self, Application, Coordinator, Worker};
use crate::raft::{self, Config, Raft, RaftInternals, Snapshots, State};
pub use crate::raft::{Process, RaftInstance};
use crate::weather::{self, Aggregator, Aggregators};

type MakeBank = Arc<dyn Fn() -> Arc<dyn Bank> + Send + Sync>;

/// A submission's name and the contracts that it implements. If the submission does not implement a
/// contract, the suites of that contract are reported as not implemented.
#[derive(Clone)]
pub struct Submission {
    /// The submission's name, and the solutions of all contracts that have no dedicated field in
    /// this struct.
    base: labapi::Submission,
    raft: Option<raft::object::Make>,
    raft_internals: Option<raft::object::Build>,
    weather: Option<Aggregators>,
    bank: Option<MakeBank>,
    #[cfg(feature = "mapreduce")]
    mapreduce: Option<MapReduce>,
    #[cfg(feature = "mapreduce")]
    credit: Option<Arc<dyn Application>>,
}

impl Submission {
    /// Creates a submission that does not implement any contract yet.
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            base: labapi::Submission::new(name),
            raft: None,
            raft_internals: None,
            weather: None,
            bank: None,
            #[cfg(feature = "mapreduce")]
            mapreduce: None,
            #[cfg(feature = "mapreduce")]
            credit: None,
        }
    }

    /// Registers a solution of `C`, the contract of a lab that a course wrote itself. The function
    /// `make` creates the solution's objects.
    #[must_use]
    pub fn implement<C: Contract, O: Object<C>>(
        self,
        make: impl Fn(C::Init, Env<C::Event>) -> Arc<O> + Send + Sync + 'static,
    ) -> Self {
        // Reject the built-in contracts. For those contracts, the toolkit wraps the solution in an
        // object that reports on the solution's behaviour. A submission must not replace that
        // object.
        let builtin_kinds = [
            raft::object::Server::KIND,
            raft::object::Internals::KIND,
            raft::compacting::Compacting::KIND,
            kv::object::Kv::KIND,
            weather::object::Weather::KIND,
            bank::object::Accounts::KIND,
            #[cfg(feature = "mapreduce")]
            mapreduce::process::KIND,
        ];
        assert!(
            !builtin_kinds.contains(&C::KIND),
            "`{}` is a built-in lab, so `implement` cannot register it. Use the `Submission` \
             method for that lab, such as `raft` or `bank`",
            C::KIND
        );
        Self { base: self.base.noting_captures(&make).implement::<C, O>(make), ..self }
    }

    /// Registers `R` as the Raft implementation (suites `part1` to `part4`, `4a`, `4b`).
    #[must_use]
    pub fn raft<R: Raft>(mut self) -> Self {
        let make = |config| RaftInstance { raft: R::make(config), internals: None, process: None };
        self.raft = Some(Arc::new(make));
        self
    }

    /// Registers a function that creates Raft servers. Use this method for servers that run in
    /// another process.
    #[must_use]
    pub fn raft_from(
        mut self,
        make: impl Fn(Config) -> RaftInstance + Send + Sync + 'static,
    ) -> Self {
        self.base = self.base.noting_captures(&make);
        self.raft = Some(Arc::new(make));
        self
    }

    /// Registers `R` as the Raft implementation and exposes its internals, like calling both
    /// [`raft`](Self::raft) and [`raft_internals`](Self::raft_internals).
    ///
    /// In addition, the checkers that monitor a cluster then read the state of the running servers,
    /// and not only their network traffic.
    #[must_use]
    pub fn open_raft<R: Raft + RaftInternals>(mut self) -> Self {
        let make = |config| {
            let server = R::make(config);
            RaftInstance { raft: server.clone(), internals: Some(server), process: None }
        };
        self.raft = Some(Arc::new(make));
        self.raft_internals::<R>()
    }

    /// Exposes the internals of the Raft implementation `R` to the unit tests (suite `p2unit`).
    #[must_use]
    pub fn raft_internals<R: RaftInternals>(mut self) -> Self {
        self.raft_internals = Some(Arc::new(|state| Box::new(R::build(state))));
        self
    }

    /// Registers a function that builds a Raft server in a given state and exposes its internals.
    /// Use this method for servers that run in another process.
    #[must_use]
    pub fn raft_internals_from(
        mut self,
        build: impl Fn(State) -> Box<dyn RaftInternals> + Send + Sync + 'static,
    ) -> Self {
        self.base = self.base.noting_captures(&build);
        self.raft_internals = Some(Arc::new(build));
        self
    }

    /// Registers `R` as the Raft implementation with snapshots (suite `snapshots`). Explorations
    /// then also generate scenarios with snapshots.
    #[must_use]
    pub fn raft_snapshots<R: Snapshots>(self) -> Self {
        let make: raft::compacting::Make = Arc::new(|config| R::make_with_snapshots(config));
        Self { base: raft::compacting::implement(self.base, make), ..self }
    }

    /// Registers the server and the client of the key/value service (suite `kv`).
    #[must_use]
    pub fn kv<S: KvServer, C: KvClient>(self) -> Self {
        Self { base: kv::object::implement::<S, C>(self.base), ..self }
    }

    /// Registers the two weather aggregators (suite `weather`). The aggregator `channels` uses
    /// channels and no lock, and the aggregator `mutex` uses locks.
    #[must_use]
    pub fn weather(mut self, channels: Aggregator, mutex: Aggregator) -> Self {
        self.weather = Some(Aggregators { channels, mutex });
        self
    }

    /// Registers `B` as the bank implementation (suite `bank`).
    #[must_use]
    pub fn bank<B: Bank>(mut self) -> Self {
        self.bank = Some(Arc::new(|| Arc::new(B::new())));
        self
    }

    /// Registers the MapReduce coordinator and worker (suite `mapreduce`).
    #[must_use]
    #[cfg(feature = "mapreduce")]
    pub fn mapreduce<C: Coordinator>(mut self, worker: Worker) -> Self {
        let coordinator =
            |job| C::make(job).map(|coordinator| Box::new(coordinator) as Box<dyn Coordinator>);
        self.mapreduce = Some(MapReduce { coordinator, worker });
        self
    }

    /// Registers the MapReduce application `credit`, which one test of the suite `mapreduce` runs.
    #[must_use]
    #[cfg(feature = "mapreduce")]
    pub fn credit(mut self, app: impl Application) -> Self {
        self.credit = Some(Arc::new(app));
        self
    }

    /// Returns the submission's name, which reports show.
    pub fn name(&self) -> &str {
        self.base.name()
    }

    /// Returns the submission's MapReduce implementation, or `None` if none was registered.
    #[cfg(feature = "mapreduce")]
    pub fn map_reduce(&self) -> Option<MapReduce> {
        self.mapreduce
    }

    /// Returns the submission's MapReduce application `credit`, or `None` if none was registered.
    #[cfg(feature = "mapreduce")]
    pub fn credit_app(&self) -> Option<Arc<dyn Application>> {
        self.credit.clone()
    }

    /// Creates a Raft server. Returns `None` if the submission does not implement Raft.
    pub fn make_raft(&self, config: Config) -> Option<RaftInstance> {
        Some((self.raft.as_ref()?)(config))
    }
}

impl From<Submission> for labapi::Submission {
    fn from(submission: Submission) -> Self {
        let mut converted = submission.base;
        if let Some(make) = submission.raft {
            converted = raft::object::implement(converted, make);
        }
        if let Some(build) = submission.raft_internals {
            converted = raft::object::implement_internals(converted, build);
        }
        if let Some(aggregators) = submission.weather {
            converted = weather::object::implement(converted, aggregators);
        }
        if let Some(make) = submission.bank {
            converted = bank::object::implement(converted, move || make());
        }
        #[cfg(feature = "mapreduce")]
        if let Some(map_reduce) = submission.mapreduce {
            converted = mapreduce::process::implement(converted, map_reduce, submission.credit);
        }
        converted
    }
}

impl fmt::Debug for Submission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        labapi::Submission::from(self.clone()).fmt(f)
    }
}
