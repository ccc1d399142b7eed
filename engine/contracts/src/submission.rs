//! Which contracts a submission implements.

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

/// A bank that was made.
#[derive(Clone)]
pub struct BankInstance {
    /// The bank.
    pub bank: Arc<dyn Bank>,
    /// The process that hosts it; none when that is the test's own.
    pub process: Option<Arc<dyn BankProcess>>,
}

/// Earlier releases returned the bank itself from [`Submission::make_bank`].
impl std::ops::Deref for BankInstance {
    type Target = Arc<dyn Bank>;

    fn deref(&self) -> &Self::Target {
        &self.bank
    }
}

/// Requests to the process that hosts a bank. Only for code written against earlier releases.
pub trait BankProcess: Send + Sync {
    /// Makes a call. Returns what it comes to, and how many lines were logged meanwhile: none where
    /// that is not known.
    fn listen_to(&self, call: Call) -> (Result<Answer, BankError>, Option<u64>);

    /// Makes a call that is paused at its point of choice of this number, counted from 0, until
    /// somebody [resumes](Self::resume) it. Returns what it comes to; none where nobody can pause
    /// it, and then it was not made.
    fn pause(&self, call: Call, point: u64) -> Option<Result<Answer, BankError>>;

    /// Where a call is paused, in words; none when none is.
    fn paused_at(&self) -> Option<String>;

    /// Lets the paused call go on.
    fn resume(&self);
}

type HostAggregator =
    Arc<dyn Fn(Solution, usize, Duration, GetWeatherData) -> Arc<dyn AggregatorHost> + Send + Sync>;
/// Where the weather aggregators live.
#[derive(Clone)]
enum Weather {
    Here(Aggregators),
    Elsewhere(HostAggregator),
}

type MakeBank = Arc<dyn Fn() -> BankInstance + Send + Sync>;

/// A submission: a name and the contracts it implements. Suites of contracts that it leaves out are
/// reported as not implemented.
#[derive(Clone)]
pub struct Submission {
    /// The name, and the solutions that need no field here.
    others: labapi::Submission,
    raft: Option<raft::object::Make>,
    raft_internals: Option<raft::object::Build>,
    weather: Option<Weather>,
    bank: Option<MakeBank>,
    #[cfg(feature = "mapreduce")]
    mapreduce: Option<MapReduce>,
    #[cfg(feature = "mapreduce")]
    credit: Option<Arc<dyn Application>>,
}

impl Submission {
    /// A submission that implements nothing yet.
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            others: labapi::Submission::new(name),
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

    /// Implements the contract `C` of a course's own lab by the objects that `make` makes.
    #[must_use]
    pub fn implement<C: Contract, O: Object<C>>(
        self,
        make: impl Fn(C::Init, Env<C::Event>) -> Arc<O> + Send + Sync + 'static,
    ) -> Self {
        // Their objects report on the solution inside, so a submission must not replace them.
        let ours = [
            raft::object::Server::KIND,
            raft::object::Internals::KIND,
            raft::compacting::Compacting::KIND,
            kv::object::Kv::KIND,
            weather::object::Weather::KIND,
            bank::object::Accounts::KIND,
            #[cfg(feature = "mapreduce")]
            mapreduce::process::KIND,
        ];
        assert!(!ours.contains(&C::KIND), "`{}` has a method of its own", C::KIND);
        Self { others: self.others.implement::<C, O>(make), ..self }
    }

    /// Implements Raft (suites `part1` to `part4`, `4a`, `4b`).
    #[must_use]
    pub fn raft<R: Raft>(mut self) -> Self {
        let make = |config| RaftInstance { raft: R::make(config), internals: None, process: None };
        self.raft = Some(Arc::new(make));
        self
    }

    /// Implements Raft by what `make` makes: for servers that live elsewhere.
    #[must_use]
    pub fn raft_from(
        mut self,
        make: impl Fn(Config) -> RaftInstance + Send + Sync + 'static,
    ) -> Self {
        self.raft = Some(Arc::new(make));
        self
    }

    /// Implements Raft and opens its internals in one type: as [`raft`](Self::raft) and
    /// [`raft_internals`](Self::raft_internals) together, and the checkers that watch a cluster
    /// also read the state of its running servers, instead of only their traffic.
    #[must_use]
    pub fn open_raft<R: Raft + RaftInternals>(mut self) -> Self {
        let make = |config| {
            let server = R::make(config);
            RaftInstance { raft: server.clone(), internals: Some(server), process: None }
        };
        self.raft = Some(Arc::new(make));
        self.raft_internals::<R>()
    }

    /// Opens Raft's internals (suite `p2unit`).
    #[must_use]
    pub fn raft_internals<R: RaftInternals>(mut self) -> Self {
        self.raft_internals = Some(Arc::new(|state| Box::new(R::build(state))));
        self
    }

    /// Opens the internals of what `build` builds: for servers that live elsewhere.
    #[must_use]
    pub fn raft_internals_from(
        mut self,
        build: impl Fn(State) -> Box<dyn RaftInternals> + Send + Sync + 'static,
    ) -> Self {
        self.raft_internals = Some(Arc::new(build));
        self
    }

    /// Implements Raft's snapshots (suite `snapshots`), which explorations then draw, too.
    #[must_use]
    pub fn raft_snapshots<R: Snapshots>(self) -> Self {
        let make: raft::compacting::Make = Arc::new(|config| R::make_with_snapshots(config));
        Self { others: raft::compacting::implement(self.others, make), ..self }
    }

    /// Implements the key/value service (suite `kv`).
    #[must_use]
    pub fn kv<S: KvServer, C: KvClient>(self) -> Self {
        Self { others: kv::object::implement::<S, C>(self.others), ..self }
    }

    /// Implements the weather aggregator (suite `weather`): once with channels and no lock, once
    /// with locks.
    #[must_use]
    pub fn weather(mut self, channels: Aggregator, mutex: Aggregator) -> Self {
        self.weather = Some(Weather::Here(Aggregators { channels, mutex }));
        self
    }

    /// Implements the weather aggregator by what `host` runs, for aggregators that live elsewhere:
    /// it is given which of the two, the number of stations, the period and the way to the
    /// stations.
    #[must_use]
    pub fn weather_from(
        mut self,
        host: impl Fn(Solution, usize, Duration, GetWeatherData) -> Arc<dyn AggregatorHost>
        + Send
        + Sync
        + 'static,
    ) -> Self {
        self.weather = Some(Weather::Elsewhere(Arc::new(host)));
        self
    }

    /// Implements the bank (suite `bank`).
    #[must_use]
    pub fn bank<B: Bank>(mut self) -> Self {
        let make = || BankInstance { bank: Arc::new(B::new()), process: None };
        self.bank = Some(Arc::new(make));
        self
    }

    /// Implements the bank by what `make` makes: for banks that live elsewhere.
    #[must_use]
    pub fn bank_from(mut self, make: impl Fn() -> BankInstance + Send + Sync + 'static) -> Self {
        self.bank = Some(Arc::new(make));
        self
    }

    /// Implements MapReduce (suite `mapreduce`).
    #[must_use]
    #[cfg(feature = "mapreduce")]
    pub fn mapreduce<C: Coordinator>(mut self, worker: Worker) -> Self {
        let coordinator =
            |job| C::make(job).map(|coordinator| Box::new(coordinator) as Box<dyn Coordinator>);
        self.mapreduce = Some(MapReduce { coordinator, worker });
        self
    }

    /// Implements the application `credit` (one test of the suite `mapreduce`).
    #[must_use]
    #[cfg(feature = "mapreduce")]
    pub fn credit(mut self, app: impl Application) -> Self {
        self.credit = Some(Arc::new(app));
        self
    }

    /// The submission's name, for reports.
    pub fn name(&self) -> &str {
        self.others.name()
    }

    /// Whether [`raft`](Self::raft) was given.
    pub fn has_raft(&self) -> bool {
        self.raft.is_some()
    }

    /// Whether [`raft_internals`](Self::raft_internals) was given.
    pub fn has_raft_internals(&self) -> bool {
        self.raft_internals.is_some()
    }

    /// Whether [`weather`](Self::weather) or [`weather_from`](Self::weather_from) was given.
    pub fn has_weather(&self) -> bool {
        self.weather.is_some()
    }

    /// Has an aggregator hosted that lives elsewhere, as [`weather_from`](Self::weather_from) says;
    /// none where none does.
    pub fn host_aggregator(
        &self,
        solution: Solution,
        k: usize,
        period: Duration,
        get_weather_data: GetWeatherData,
    ) -> Option<Arc<dyn AggregatorHost>> {
        match self.weather.as_ref()? {
            Weather::Here(_) => None,
            Weather::Elsewhere(host) => Some(host(solution, k, period, get_weather_data)),
        }
    }

    /// Returns the submission's weather aggregators, if they live in this process.
    pub fn aggregators(&self) -> Option<Aggregators> {
        match self.weather.as_ref()? {
            Weather::Here(both) => Some(*both),
            Weather::Elsewhere(_) => None,
        }
    }

    /// Whether [`bank`](Self::bank) was given.
    pub fn has_bank(&self) -> bool {
        self.bank.is_some()
    }

    /// Makes a bank without accounts; `None` when the submission has no bank.
    pub fn make_bank(&self) -> Option<BankInstance> {
        Some((self.bank.as_ref()?)())
    }

    /// Returns the submission's MapReduce, if it has one.
    #[cfg(feature = "mapreduce")]
    pub fn map_reduce(&self) -> Option<MapReduce> {
        self.mapreduce
    }

    /// Returns the submission's application `credit`, if it has one.
    #[cfg(feature = "mapreduce")]
    pub fn credit_app(&self) -> Option<Arc<dyn Application>> {
        self.credit.clone()
    }

    /// Makes a Raft server; `None` when the submission has no Raft.
    pub fn make_raft(&self, config: Config) -> Option<RaftInstance> {
        Some((self.raft.as_ref()?)(config))
    }

    /// Builds a bare Raft server in a given state; `None` when the internals are not open.
    pub fn build_raft(&self, state: State) -> Option<Box<dyn RaftInternals>> {
        Some((self.raft_internals.as_ref()?)(state))
    }
}

impl From<Submission> for labapi::Submission {
    fn from(of: Submission) -> Self {
        let mut all = of.others;
        if let Some(make) = of.raft {
            all = raft::object::implement(all, make);
        }
        if let Some(build) = of.raft_internals {
            all = raft::object::implement_internals(all, build);
        }
        if let Some(Weather::Here(both)) = of.weather {
            all = weather::object::implement(all, both);
        }
        if let Some(make) = of.bank {
            all = bank::object::implement(all, move || make().bank);
        }
        #[cfg(feature = "mapreduce")]
        if let Some(job) = of.mapreduce {
            all = mapreduce::process::implement(all, job, of.credit);
        }
        all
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
