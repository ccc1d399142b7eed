//! The stand-in for a weather aggregator.

use std::sync::Arc;

use ::node::threads::received;
use contracts::weather::{AggregatorHost, Function, GetWeatherData, Solution, WeatherReport};
use labrt::time::Duration;
use labrt::waits::Thread;
use node_protocol::{Call, Object, Value};

use super::Nodes;
use super::node::{Connections, Node, nanos};
use super::stand_in::{Ends, comes_to, missing};

/// An aggregator in a node.
struct Remote {
    node: Arc<Node>,
    _ends: Ends,
}

/// Has an aggregator hosted by a node of its own.
pub(super) fn host(
    nodes: &Arc<Nodes>,
    solution: Solution,
    k: usize,
    period: Duration,
    get_weather_data: GetWeatherData,
) -> Arc<dyn AggregatorHost> {
    let object = Object::Aggregator { solution, k, period: nanos(period) };
    let stations = Some(get_weather_data);
    // What is ready at one moment has no order, and time that a node gains or loses would show.
    let connections = Connections { stations, comes_last: true, ..Connections::default() };
    let node = Node::begin(nodes, &"aggregator".into(), object, connections);
    node.ready().unwrap_or_else(|| missing());
    Arc::new(Remote { _ends: Ends::of(&node), node })
}

impl AggregatorHost for Remote {
    fn run(&self) {
        comes_to!(self.node, Call::Aggregate, Value::Done => ());
    }

    fn report(&self, timeout: Duration) -> Option<WeatherReport> {
        comes_to!(self.node, Call::NextReport(nanos(timeout)), Value::Report(report) => report)
    }

    fn quit(&self) {
        self.node.tell(Call::Quit);
    }

    fn threads(&self) -> Option<Vec<Thread>> {
        match self.node.call(Call::Threads) {
            Value::Threads(threads) => Some(received(threads)),
            _ => None,
        }
    }

    fn locked_at(&self) -> Option<Option<String>> {
        match self.node.call(Call::LockedAt) {
            Value::Place(place) => Some(place),
            _ => None,
        }
    }

    fn function(&self) -> Function {
        comes_to!(self.node, Call::Function, Value::Function(function) => function)
    }
}
