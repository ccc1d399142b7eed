//! Wraps any Raft so that it uses custom RPC methods or message types. The wrapper does not change
//! the decisions of the Raft.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use contracts::Submission;
use contracts::raft::{
    APPEND_ENTRIES, AppendEntriesArgs, AppendEntriesReply, Command, Config, Entry, LogIndex, Raft,
    SERVICE, ServerId, Started, Term,
};
use contracts::submission::RaftInstance;
use labrpc::tap::decode;
use labrpc::{Answer, Carrier, ClientEnd, RpcError, Server, Service};
use labrt::thread;
use labrt::time::Duration;
use rand::RngExt;
use serde::{Deserialize, Serialize};

/// A way in which a student's RPC messages may differ from the lab's standard messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// At startup, each server calls a harmless custom method on every other server.
    Hello,
    /// Each server calls a harmless custom method on every other server twice per second.
    Ping,
    /// The reply to AppendEntries has the fields `x_term`, `x_index` and `x_len`, as taught in
    /// MIT's course.
    OwnReply,
    /// Like `OwnReply`, but the AppendEntries arguments and entries also have extra fields and a
    /// different field order.
    OwnTypes,
    /// Heartbeats are sent with a custom RPC method instead of AppendEntries.
    OwnHeartbeats,
    /// One in ten AppendEntries requests is sent with a custom RPC method. A student's Raft might
    /// use such a method to help a follower catch up.
    SomeHidden,
    /// All messages are sent as opaque bytes with a single custom RPC method.
    AllHidden,
}

impl Dialect {
    /// All dialects, in order of declaration.
    pub const ALL: [Self; 7] = [
        Self::Hello,
        Self::Ping,
        Self::OwnReply,
        Self::OwnTypes,
        Self::OwnHeartbeats,
        Self::SomeHidden,
        Self::AllHidden,
    ];

    /// Wraps `submission` so that its servers use this dialect. The running servers do not expose
    /// their internal state to the tests.
    pub fn of(self, submission: Submission) -> Submission {
        submission.clone().raft_from(move |config| {
            let killed = Arc::new(AtomicBool::new(false));
            self.spawn_hello_threads(&config, &killed);
            let translate = |end: ClientEnd| {
                ClientEnd::over(
                    end.name().to_owned(),
                    Arc::new(DialectTranslator { dialect: self, end }),
                )
            };
            let peers = config.peers.into_iter().map(translate).collect();
            let inner = submission.make_raft(Config { peers, ..config }).expect("a Raft").raft;
            let raft = Arc::new(DialectServer { dialect: self, inner, killed });
            RaftInstance { raft, internals: None, process: None }
        })
    }

    fn spawn_hello_threads(self, config: &Config, killed: &Arc<AtomicBool>) {
        if !matches!(self, Self::Hello | Self::Ping) {
            return;
        }
        let me = config.me;
        for (_, peer) in config.peers.iter().enumerate().filter(|(id, _)| *id != me) {
            let (peer, killed) = (peer.clone(), Arc::clone(killed));
            thread::Builder::new().name("hello").spawn(move || {
                while !killed.load(Ordering::Relaxed) {
                    let _ = peer.call::<ServerId, ServerId>("Raft.Hello", &me);
                    if self == Self::Hello {
                        break;
                    }
                    thread::sleep(Duration::from_millis(500));
                }
            });
        }
    }
}

/// An AppendEntries reply with the conflict hints that MIT's course teaches.
#[derive(Serialize, Deserialize)]
struct HintedReply {
    term: Term,
    success: bool,
    x_term: Option<Term>,
    x_index: LogIndex,
    x_len: LogIndex,
}

impl From<AppendEntriesReply> for HintedReply {
    fn from(AppendEntriesReply { term, success, next_index }: AppendEntriesReply) -> Self {
        let x_term = (!success).then_some(term);
        Self { term, success, x_term, x_index: next_index, x_len: next_index }
    }
}

impl From<HintedReply> for AppendEntriesReply {
    fn from(HintedReply { term, success, x_index, .. }: HintedReply) -> Self {
        Self { term, success, next_index: x_index }
    }
}

/// AppendEntries arguments that differ from the lab's standard type. They have an extra field and a
/// different field order.
#[derive(Serialize, Deserialize)]
struct OwnArgs {
    leader_id: ServerId,
    term: Term,
    prev_log_term: Term,
    prev_log_index: LogIndex,
    leader_commit: LogIndex,
    entries: Vec<OwnEntry>,
    sent_at_ms: u64,
}

#[derive(Serialize, Deserialize)]
struct OwnEntry {
    command: Command,
    index: LogIndex,
    term: Term,
}

impl From<AppendEntriesArgs> for OwnArgs {
    fn from(args: AppendEntriesArgs) -> Self {
        let entries = (args.prev_log_index + 1..).zip(args.entries);
        let to_own_entry = |(index, Entry { term, command })| OwnEntry { command, index, term };
        Self {
            leader_id: args.leader_id,
            term: args.term,
            prev_log_term: args.prev_log_term,
            prev_log_index: args.prev_log_index,
            leader_commit: args.leader_commit,
            entries: entries.map(to_own_entry).collect(),
            sent_at_ms: labrt::world::elapsed().as_millis() as u64,
        }
    }
}

impl From<OwnArgs> for AppendEntriesArgs {
    fn from(args: OwnArgs) -> Self {
        let to_entry = |OwnEntry { term, command, .. }| Entry { term, command };
        Self {
            term: args.term,
            leader_id: args.leader_id,
            prev_log_index: args.prev_log_index,
            prev_log_term: args.prev_log_term,
            entries: args.entries.into_iter().map(to_entry).collect(),
            leader_commit: args.leader_commit,
        }
    }
}

/// Converts a server's outgoing requests to a dialect, and converts the replies back to the lab's
/// standard message types.
struct DialectTranslator {
    dialect: Dialect,
    end: ClientEnd,
}

impl Carrier for DialectTranslator {
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer {
        let args = decode::<AppendEntriesArgs>(&request).filter(|_| method == APPEND_ENTRIES);
        let send_opaque = || {
            let reply: Option<Vec<u8>> = self.end.call("Raft.Step", &(method, &request))?;
            reply.ok_or(RpcError::Failed)
        };
        let reply: HintedReply = match (self.dialect, args) {
            (Dialect::OwnReply, Some(args)) => self.end.call(method, &args)?,
            (Dialect::OwnTypes, Some(args)) => self.end.call(method, &OwnArgs::from(args))?,
            (Dialect::OwnHeartbeats, Some(args)) if args.entries.is_empty() => {
                return send_opaque();
            }
            (Dialect::SomeHidden, Some(_)) if labrt::rand::rng().random_ratio(1, 10) => {
                return send_opaque();
            }
            (Dialect::AllHidden, _) => return send_opaque(),
            _ => return self.end.exchange(method, request),
        };
        Ok(encode(&AppendEntriesReply::from(reply)))
    }
}

/// A wrapper around a Raft server that accepts incoming requests in a dialect.
struct DialectServer {
    dialect: Dialect,
    inner: Arc<dyn Raft>,
    killed: Arc<AtomicBool>,
}

impl Raft for DialectServer {
    fn make(_config: Config) -> Arc<Self> {
        unreachable!("a dialect makes it")
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.inner.start(command)
    }

    fn state(&self) -> (Term, bool) {
        self.inner.state()
    }

    fn kill(&self) {
        self.killed.store(true, Ordering::Relaxed);
        self.inner.kill();
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let mut services = Arc::clone(&self.inner).services();
        let inner_server = Server::from(services.clone());
        let step_server = inner_server.clone();
        let custom_service = Service::new(SERVICE)
            .method("Step", move |(method, request): (String, Vec<u8>)| {
                step_server.handle(&method, &request).ok()
            })
            .method("Hello", |from: ServerId| from);
        let append = move |args: AppendEntriesArgs| {
            let reply = inner_server.handle(APPEND_ENTRIES, &encode(&args)).expect("it is served");
            HintedReply::from(decode::<AppendEntriesReply>(&reply).expect("the contract's reply"))
        };
        services.push(match self.dialect {
            Dialect::OwnReply => custom_service.method("AppendEntries", append),
            Dialect::OwnTypes => {
                custom_service.method("AppendEntries", move |args: OwnArgs| append(args.into()))
            }
            _ => custom_service,
        });
        services
    }
}

fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(message).expect("a message can be encoded")
}
