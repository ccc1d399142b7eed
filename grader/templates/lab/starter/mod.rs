//! Implements durable broadcast. Each server must deliver every message exactly once, even after a
//! crash.

use std::sync::Arc;

use labapi::{Env, Object};
use labrpc::Service;
use {{ library }}_api::{Broadcast, Delivered, Post};

/// The state of one broadcast server.
#[allow(dead_code, reason = "your design may not use all of this")]
pub struct Server {
    /// The server's peers, storage and event sender. Report a delivery with
    /// `env.events.emit(Delivered(…))`.
    env: Env<Delivered>,
}

impl Server {
    /// Starts a server. After a crash, `env.storage.load()` returns the data that the server had
    /// saved.
    pub fn new((): (), env: Env<Delivered>) -> Arc<Self> {
        Arc::new(Self { env })
    }
}

impl Object<Broadcast> for Server {
    /// Broadcasts a message that a client has posted at this server.
    fn call(&self, Post(message): Post) {
        todo!("send the message to each peer until it answers")
    }

    /// Returns the RPC handlers that the other servers can call.
    fn services(self: Arc<Self>) -> Vec<Service> {
        todo!("add a handler that delivers a message, unless it was delivered before")
    }
}
