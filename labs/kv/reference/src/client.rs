//! Implements the client, which finds the leader and retries each request until it succeeds.

use contracts::kv::{ClientConfig, ClientId, KvClient};
use labrpc::ClientEnd;
use labrt::thread;
use labrt::time::Duration;

use crate::rpc::{Action, EXECUTE, Reply, Request};

/// Delay before the client retries, after a request has failed on every server. An election takes a
/// few times as long.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// A client of the key/value service.
#[derive(Debug)]
pub struct Client {
    id: ClientId,
    servers: Vec<ClientEnd>,
    /// The sequence number of the client's most recent request.
    sequence: u64,
    /// Index of the server that answered the last request. The client tries this server first.
    leader: usize,
}

impl Client {
    fn execute(&mut self, key: &str, action: Action) -> String {
        self.sequence += 1;
        let request = Request { client: self.id, sequence: self.sequence, key: key.into(), action };
        loop {
            for _ in 0..self.servers.len() {
                match self.servers[self.leader].call(EXECUTE, &request) {
                    Ok(Reply::Done(value)) => return value,
                    Ok(Reply::Retry) | Err(_) => {
                        self.leader = (self.leader + 1) % self.servers.len();
                    }
                }
            }
            thread::sleep(RETRY_DELAY);
        }
    }
}

impl KvClient for Client {
    fn make(ClientConfig { id, servers }: ClientConfig) -> Self {
        Self { id, servers, sequence: 0, leader: 0 }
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
