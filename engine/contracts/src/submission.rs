//! Defines `Submission`, with which a package registers the contracts that it implements.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use labapi::{Contract, Env, Object};

use crate::bank::{self, Answer, Bank, BankError, Call};
use crate::kv::{self, KvClient, KvServer};
#[cfg(feature = "mapreduce")]
pub use crate::mapreduce::process::MapReduce;
#[cfg(feature = "mapreduce")]
use crate::mapreduce::{self, Application, Coordinator, Worker};
use crate::raft::{self, Config, Raft, RaftInternals, Snapshots, State};
pub use crate::raft::{Process, RaftInstance};
use crate::weather::{self, Aggregator, AggregatorHost, Aggregators, GetWeatherData, Solution};

/// A bank that a submission created, together with the process that hosts the bank.
#[derive(Clone)]
pub struct BankInstance {
    /// The submission's implementation of the bank.
    pub bank: Arc<dyn Bank>,
    /// The process that hosts the bank, or `None` if the bank runs in the test's process.
    pub process: Option<Arc<dyn BankProcess>>,
}

/// Supports code written for earlier releases, in which [`Submission::make_bank`] returned the bank
/// itself.
impl std::ops::Deref for BankInstance {
    type Target = Arc<dyn Bank>;

    fn deref(&self) -> &Self::Target {
        &self.bank
    }
}

/// Interface for sending requests to the process that hosts a bank. This trait exists only for code
/// written against earlier releases.
pub trait BankProcess: Send + Sync {
    /// Performs `call` on the bank. Returns the result and the number of lines that were logged
    /// during the call. The line count is `None` if it is unknown.
    fn listen_to(&self, call: Call) -> (Result<Answer, BankError>, Option<u64>);

    /// Performs `call`, and pauses it at the scheduling point with index `point` (counted from 0)
    /// until [`resume`](Self::resume) is called.
    ///
    /// Returns the result of the call. If pausing is not supported, returns `None` and does not
    /// perform the call.
    fn pause(&self, call: Call, point: u64) -> Option<Result<Answer, BankError>>;

    /// Describes the location at which a call is paused. Returns `None` if no call is paused.
    fn paused_at(&self) -> Option<String>;

    /// Resumes the paused call.
    fn resume(&self);
}

type HostAggregator =
    Arc<dyn Fn(Solution, usize, Duration, GetWeatherData) -> Arc<dyn AggregatorHost> + Send + Sync>;
/// How a submission's weather aggregators are run: in this process or in another process.
#[derive(Clone)]
enum WeatherHosting {
    InProcess(Aggregators),
    Remote(HostAggregator),
}

type MakeBank = Arc<dyn Fn() -> BankInstance + Send + Sync>;

/// A submission's name and the contracts that it implements. If the submission does not implement a
/// contract, the suites of that contract are reported as not implemented.
#[derive(Clone)]
pub struct Submission {
    /// The submission's name, and the solutions of all contracts that have no dedicated field in
    /// this struct.
    base: labapi::Submission,
    raft: Option<raft::object::Make>,
    raft_internals: Option<raft::object::Build>,
    weather: Option<WeatherHosting>,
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
        Self { base: self.base.implement::<C, O>(make), ..self }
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
        self.weather = Some(WeatherHosting::InProcess(Aggregators { channels, mutex }));
        self
    }

    /// Registers a function that starts a weather aggregator in another process.
    ///
    /// The arguments of `host` are the solution to run (channels or mutex), the number of stations,
    /// the averaging period, and the function that queries a station.
    #[must_use]
    pub fn weather_from(
        mut self,
        host: impl Fn(Solution, usize, Duration, GetWeatherData) -> Arc<dyn AggregatorHost>
        + Send
        + Sync
        + 'static,
    ) -> Self {
        self.weather = Some(WeatherHosting::Remote(Arc::new(host)));
        self
    }

    /// Registers `B` as the bank implementation (suite `bank`).
    #[must_use]
    pub fn bank<B: Bank>(mut self) -> Self {
        let make = || BankInstance { bank: Arc::new(B::new()), process: None };
        self.bank = Some(Arc::new(make));
        self
    }

    /// Registers a function that creates banks. Use this method for banks that run in another
    /// process.
    #[must_use]
    pub fn bank_from(mut self, make: impl Fn() -> BankInstance + Send + Sync + 'static) -> Self {
        self.bank = Some(Arc::new(make));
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

    /// Returns whether a Raft implementation was registered, for example with [`raft`](Self::raft).
    pub fn has_raft(&self) -> bool {
        self.raft.is_some()
    }

    /// Returns whether Raft's internals were exposed, for example with
    /// [`raft_internals`](Self::raft_internals).
    pub fn has_raft_internals(&self) -> bool {
        self.raft_internals.is_some()
    }

    /// Returns whether weather aggregators were registered with [`weather`](Self::weather) or
    /// [`weather_from`](Self::weather_from).
    pub fn has_weather(&self) -> bool {
        self.weather.is_some()
    }

    /// Starts an aggregator in another process by calling the function that was passed to
    /// [`weather_from`](Self::weather_from). Returns `None` if no such function was registered.
    pub fn host_aggregator(
        &self,
        solution: Solution,
        k: usize,
        period: Duration,
        get_weather_data: GetWeatherData,
    ) -> Option<Arc<dyn AggregatorHost>> {
        match self.weather.as_ref()? {
            WeatherHosting::InProcess(_) => None,
            WeatherHosting::Remote(host) => Some(host(solution, k, period, get_weather_data)),
        }
    }

    /// Returns the submission's weather aggregators, or `None` if it has no aggregators that run in
    /// this process.
    pub fn aggregators(&self) -> Option<Aggregators> {
        match self.weather.as_ref()? {
            WeatherHosting::InProcess(aggregators) => Some(*aggregators),
            WeatherHosting::Remote(_) => None,
        }
    }

    /// Returns whether a bank was registered, for example with [`bank`](Self::bank).
    pub fn has_bank(&self) -> bool {
        self.bank.is_some()
    }

    /// Creates a bank without accounts. Returns `None` if the submission has no bank.
    pub fn make_bank(&self) -> Option<BankInstance> {
        Some((self.bank.as_ref()?)())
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

    /// Builds a Raft server in the given `state` for a unit test. Returns `None` if the submission
    /// does not expose Raft's internals.
    pub fn build_raft(&self, state: State) -> Option<Box<dyn RaftInternals>> {
        Some((self.raft_internals.as_ref()?)(state))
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
        if let Some(WeatherHosting::InProcess(aggregators)) = submission.weather {
            converted = weather::object::implement(converted, aggregators);
        }
        if let Some(make) = submission.bank {
            converted = bank::object::implement(converted, move || make().bank);
        }
        #[cfg(feature = "mapreduce")]
        if let Some(map_reduce) = submission.mapreduce {
            converted = mapreduce::process::implement(converted, map_reduce, submission.credit);
        }
        converted
    }
}

impl fmt::Debug for BankInstance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BankInstance").finish_non_exhaustive()
    }
}

impl fmt::Debug for Submission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        labapi::Submission::from(self.clone()).fmt(f)
    }
}
