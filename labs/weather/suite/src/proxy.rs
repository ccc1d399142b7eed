//! Calls the submission's aggregator, which may run in this process or in another process.

use std::sync::Arc;

use labapi::call_log::LoggedCall;
use labapi::{Env, Instance, decode, encode};
use labkit::Context;
use labrpc::{Carrier, ClientEnd, RpcError};
use labrt::time::Duration;
use labrt::waits::Thread;
use weather_api::object::{Answer, Call, Weather};
use weather_api::{AggregatorHost, GetWeatherData, Solution, WeatherReport};

/// The aggregator's name in logs and thread names.
const AGGREGATOR: &str = "aggregator";

/// Creates an aggregator of the submission, without running it yet.
pub(crate) fn create_aggregator(
    ctx: &Context,
    solution: Solution,
    station_count: usize,
    period: Duration,
    get_weather_data: GetWeatherData,
) -> Arc<dyn AggregatorHost> {
    let stations = StationEndpoint { caller: AGGREGATOR.into(), get_weather_data };
    let peers = vec![ClientEnd::over("stations", Arc::new(stations))];
    let env = Env { peers, ..Env::default() };
    let aggregator = ctx.submission().start(AGGREGATOR, &(solution, station_count, period), env);
    Arc::new(AggregatorProxy(aggregator.expect("the suite needs both")))
}

/// The RPC endpoint through which the aggregator calls the weather stations. It is the aggregator's
/// only peer.
struct StationEndpoint {
    caller: Arc<str>,
    get_weather_data: GetWeatherData,
}

impl Carrier for StationEndpoint {
    fn carry(&self, _method: &str, request: Vec<u8>) -> labrpc::Answer {
        let (station, batch) = decode(&request).ok_or(RpcError::Failed)?;
        // Log the call here, where the station and the batch are decoded. The RPC layer sees only
        // the raw bytes of the request.
        let logged = LoggedCall::begin_for(
            &self.caller,
            format_args!("get_weather_data(station {station}, batch {batch})"),
        );
        let report = (self.get_weather_data)(station, batch);
        if let Some(logged) = logged {
            logged.end(format_args!("{}", report.value));
        }
        Ok(encode(&report))
    }
}

struct AggregatorProxy(Instance<Weather>);

impl AggregatorHost for AggregatorProxy {
    fn run(&self) {
        self.0.call(&Call::Run);
    }

    fn report(&self, timeout: Duration) -> Option<WeatherReport> {
        match self.0.call(&Call::Report(timeout)) {
            Answer::Report(report) => report,
            other => self.0.unexpected(&other),
        }
    }

    fn quit(&self) {
        self.0.tell(&Call::Quit);
    }

    fn close_quit(&self) {
        self.0.tell(&Call::CloseQuit);
    }

    fn threads(&self) -> Option<Vec<Thread>> {
        let Answer::Threads(threads) = self.0.call(&Call::Threads) else { return None };
        Some(threads)
    }

    fn locked_at(&self) -> Option<Option<String>> {
        let Answer::Place(location) = self.0.call(&Call::LockedAt) else { return None };
        Some(location)
    }

    fn symbol(&self) -> Option<String> {
        match self.0.call(&Call::Symbol) {
            Answer::Symbol(symbol) => symbol,
            other => self.0.unexpected(&other),
        }
    }
}
