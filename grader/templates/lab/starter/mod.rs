//! Durable broadcast: each server delivers every message once, also after a crash.

use std::sync::Arc;

use labapi::{Env, Object};
use labrpc::Service;
use {{ library }}_api::{Broadcast, Delivered, Post};

/// One server.
pub struct Server {
    /// Peers, storage, and `events.emit(Delivered(…))`.
    env: Env<Delivered>,
}

impl Server {
    /// Starts a server. After a crash, `env.storage.load()` has what it had saved.
    pub fn new((): (), env: Env<Delivered>) -> Arc<Self> {
        Arc::new(Self { env })
    }
}

impl Object<Broadcast> for Server {
    fn call(&self, Post(message): Post) {
        todo!("send the message to each peer until it answers")
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        todo!("a method that delivers a message, unless it was delivered before")
    }
}
