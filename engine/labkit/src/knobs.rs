//! Converts the network settings of a scenario to the parameters of the simulated network.

use labrpc::Knobs;
use labrpc::knobs::Chance;
use labrt::time::Duration;
use scenario::Network;

/// Returns the `Knobs` that give the simulated network the delays and loss rates of `network`. Most
/// of them apply only after the test enables unreliable mode or long reordering.
pub fn knobs(network: &Network) -> Knobs {
    Knobs {
        long_delays: network.hangs,
        latency: Duration::from_millis(network.latency_ms.into()),
        request_delay: Duration::from_millis(network.delay_ms.into()),
        request_loss: percent(network.loss),
        reply_loss: percent(network.reply_loss),
        late_reply: percent(network.late),
        ..Knobs::comp385()
    }
}

fn percent(num: u32) -> Chance {
    Chance { num, den: 100 }
}
