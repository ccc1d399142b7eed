//! Implements the reference solution of durable broadcast. A server resends each message until the
//! receiver acknowledges it, and persists each message that it delivers.

use std::collections::BTreeSet;
use std::sync::Arc;

use labapi::{Env, Object, decode, encode};
use labrpc::Service;
use labrt::sync::Mutex;
use {{ library }}_api::{Broadcast, Delivered, Post};

struct Server {
    env: Env<Delivered>,
    delivered: Mutex<BTreeSet<u64>>,
}

impl Server {
    fn new((): (), env: Env<Delivered>) -> Arc<Self> {
        let saved = decode(&env.storage.load()).unwrap_or_default();
        Arc::new(Self { env, delivered: Mutex::new(saved) })
    }

    fn deliver(&self, message: u64) {
        let mut delivered = self.delivered.lock();
        if delivered.insert(message) {
            self.env.storage.save(encode(&*delivered));
            self.env.events.emit(Delivered(message));
        }
    }
}

impl Object<Broadcast> for Server {
    fn call(&self, Post(message): Post) {
        for peer in &self.env.peers {
            while peer.call::<_, ()>("Broadcast.Deliver", &message).is_err() {}
        }
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Broadcast").method("Deliver", move |message| self.deliver(message))]
    }
}

/// Returns the reference solution as a submission.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("reference").implement::<Broadcast, _>(Server::new)
}
