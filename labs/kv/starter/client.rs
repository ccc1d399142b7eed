//! The key/value client, which finds the leader and retries each request until it succeeds.

use contracts::kv::{ClientConfig, ClientId, KvClient};
use labrpc::ClientEnd;

use super::rpc::Action;

/// A client of the key/value service. It makes one call at a time.
#[allow(dead_code, reason = "your design may not use all of this")]
pub struct Client {
    id: ClientId,
    servers: Vec<ClientEnd>,
    /// The sequence number of this client's latest request.
    sequence: u64,
    /// Index in `servers` of the server that most recently completed a request.
    leader: usize,
}

impl Client {
    /// Sends a request until a server replies with `Reply::Done`, and returns the value in that
    /// reply.
    ///
    /// Give the `Request` the next sequence number only *once*, because every retry must be the
    /// same request. Send it to `leader` first, with `self.servers[…].call(EXECUTE, &request)`.
    /// After an error or a `Reply::Retry`, try the next server immediately. After all servers have
    /// failed, sleep for 100 ms with `labrt::thread::sleep`. Never stop retrying.
    fn execute(&mut self, key: &str, action: Action) -> String {
        todo!("retry a request until a server has executed it")
    }
}

impl KvClient for Client {
    fn make(ClientConfig { id, servers }: ClientConfig) -> Self {
        Self {
            id,
            servers,
            sequence: 0,
            leader: 0,
        }
    }

    fn get(&mut self, key: &str) -> String {
        self.execute(key, Action::Get)
    }

    fn put(&mut self, key: &str, value: &str) {
        self.execute(key, Action::Put(value.into()));
    }

    fn append(&mut self, key: &str, value: &str) {
        self.execute(key, Action::Append(value.into()));
    }
}
