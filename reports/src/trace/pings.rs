//! Recognises the pings of any lab: the same request with the same reply, again and again.

use std::collections::BTreeMap;

use super::model::{Message, Reply, Server};
use super::words::method_name;

/// So many equal exchanges in a row are shown. The second may be a retry, which matters.
const SHOWN: u32 = 2;

/// The latest exchange of each sender, receiver and method, and how often it came in a row.
#[derive(Default)]
pub(super) struct Pings(BTreeMap<(Server, Server, String), ([String; 2], u32)>);

impl Pings {
    /// Notes that `to` has answered `message` of `from`, and returns whether that is a ping.
    pub(super) fn note(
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
        *times > SHOWN
    }

    /// Forgets the exchanges of `server`, since they are news again after its restart.
    pub(super) fn forget(&mut self, server: Server) {
        self.0.retain(|(from, to, _), _| *from != server && *to != server);
    }
}
