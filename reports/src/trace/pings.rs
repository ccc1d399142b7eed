//! Detects pings in any lab. A ping is an RPC that keeps repeating the same request and getting the
//! same reply.

use std::collections::BTreeMap;

use super::model::{Message, Reply, Server};
use super::words::method_name;

/// Number of identical consecutive RPCs that are shown before further repeats are treated as pings.
/// The second RPC is shown because it may be a retry, which is important.
const MAX_REPEATS_SHOWN: u32 = 2;

/// Stores the latest request and reply for each sender, receiver and method, and how many times in
/// a row that pair occurred.
#[derive(Default)]
pub(super) struct PingDetector(BTreeMap<(Server, Server, String), ([String; 2], u32)>);

impl PingDetector {
    /// Records that the server `to` answered `message` from the server `from`. Returns `true` if
    /// the same request and reply have now occurred more than `MAX_REPEATS_SHOWN` times in a row.
    pub(super) fn record(
        &mut self,
        from: Server,
        to: Server,
        message: &Message,
        reply: &Reply,
    ) -> bool {
        let (Message::Other { method: request }, Reply::Text(reply)) = (message, reply) else {
            return false;
        };
        let (latest, times) = self.0.entry((from, to, method_name(request).into())).or_default();
        let exchange = [request.clone(), reply.clone()];
        *times = if *latest == exchange { *times + 1 } else { 1 };
        *latest = exchange;
        *times > MAX_REPEATS_SHOWN
    }

    /// Forgets the RPCs to and from `server`, so that they are shown again after the server
    /// restarts.
    pub(super) fn forget(&mut self, server: Server) {
        self.0.retain(|(from, to, _), _| *from != server && *to != server);
    }
}
