//! A client finds the leader, and tries until it has an answer.

use contracts::kv::{ClientConfig, ClientId, KvClient};
use labrpc::ClientEnd;

use super::rpc::Action;

/// A client of the service. It makes one call at a time.
pub struct Client {
    id: ClientId,
    servers: Vec<ClientEnd>,
    /// The number of the latest call.
    sequence: u64,
    /// The server that answered last.
    leader: usize,
}

impl Client {
    /// Makes a call, and returns the value of its `Reply::Done`.
    ///
    /// Give the `Request` the next sequence number, *once*: every retry is the same request. Ask
    /// `leader` first, with `self.servers[…].call(EXECUTE, &request)`. After an error or a
    /// `Reply::Retry`, ask the next server at once. When all have been asked in vain, sleep for
    /// 100 ms with `labrt::thread::sleep`. Never give up.
    fn execute(&mut self, key: &str, action: Action) -> String {
        todo!("send a request until a server has done it")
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
