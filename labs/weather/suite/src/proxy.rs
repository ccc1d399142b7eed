//! An aggregator of the submission, wherever it lives.

use std::sync::Arc;

use labapi::{Env, Instance, decode, encode};
use labkit::Context;
use labrpc::{Carrier, ClientEnd, RpcError};
use labrt::time::Duration;
use labrt::waits::Thread;
use weather_api::object::{Answer, Call, Weather};
use weather_api::{AggregatorHost, Function, GetWeatherData, Solution, WeatherReport};

/// Makes an aggregator, which does not run yet.
pub(crate) fn start(
    ctx: &Context,
    solution: Solution,
    k: usize,
    period: Duration,
    get_weather_data: GetWeatherData,
) -> Arc<dyn AggregatorHost> {
    let peers = vec![ClientEnd::over("stations", Arc::new(Stations(get_weather_data)))];
    let env = Env { peers, ..Env::default() };
    let aggregator = ctx.submission().start("aggregator", &(solution, k, period), env);
    Arc::new(Proxy(aggregator.expect("the suite needs both")))
}

/// The aggregator's only peer.
struct Stations(GetWeatherData);

impl Carrier for Stations {
    fn carry(&self, _method: &str, request: Vec<u8>) -> labrpc::Answer {
        let (station, batch) = decode(&request).ok_or(RpcError::Failed)?;
        Ok(encode(&(self.0)(station, batch)))
    }
}

struct Proxy(Instance<Weather>);

impl AggregatorHost for Proxy {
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

    fn threads(&self) -> Option<Vec<Thread>> {
        let Answer::Threads(threads) = self.0.call(&Call::Threads) else { return None };
        Some(threads)
    }

    fn locked_at(&self) -> Option<Option<String>> {
        let Answer::Place(place) = self.0.call(&Call::LockedAt) else { return None };
        Some(place)
    }

    fn function(&self) -> Function {
        match self.0.call(&Call::Function) {
            Answer::Function(function) => function,
            other => self.0.unexpected(&other),
        }
    }
}
