//! Wraps any Raft so that it speaks in messages of its own, without changing its decisions.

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

/// A way in which students' messages differ from the contract's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// Each server calls a harmless method of each other one when it starts.
    Hello,
    /// It does so twice a second.
    Ping,
    /// AppendEntries is answered with `x_term`, `x_index` and `x_len`, as MIT teaches.
    OwnReply,
    /// Its arguments and entries have more fields and another order, too.
    OwnTypes,
    /// Heartbeats have a method of their own.
    OwnHeartbeats,
    /// One AppendEntries in ten takes a method of its own, as catching up may.
    SomeHidden,
    /// All messages travel in one method, as bytes.
    AllHidden,
}

impl Dialect {
    /// All of them.
    pub const ALL: [Self; 7] = [
        Self::Hello,
        Self::Ping,
        Self::OwnReply,
        Self::OwnTypes,
        Self::OwnHeartbeats,
        Self::SomeHidden,
        Self::AllHidden,
    ];

    /// `submission` in this dialect. Running servers are closed: they show only their messages and
    /// what they apply.
    pub fn of(self, submission: Submission) -> Submission {
        submission.clone().raft_from(move |config| {
            let killed = Arc::new(AtomicBool::new(false));
            self.greet(&config, &killed);
            let translated = |end: ClientEnd| {
                ClientEnd::over(end.name().to_owned(), Arc::new(Translator { dialect: self, end }))
            };
            let peers = config.peers.into_iter().map(translated).collect();
            let inner = submission.make_raft(Config { peers, ..config }).expect("a Raft").raft;
            let raft = Arc::new(Speaker { dialect: self, inner, killed });
            RaftInstance { raft, internals: None, process: None }
        })
    }

    fn greet(self, config: &Config, killed: &Arc<AtomicBool>) {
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
        let own = |(index, Entry { term, command })| OwnEntry { command, index, term };
        Self {
            leader_id: args.leader_id,
            term: args.term,
            prev_log_term: args.prev_log_term,
            prev_log_index: args.prev_log_index,
            leader_commit: args.leader_commit,
            entries: entries.map(own).collect(),
            sent_at_ms: labrt::world::elapsed().as_millis() as u64,
        }
    }
}

impl From<OwnArgs> for AppendEntriesArgs {
    fn from(args: OwnArgs) -> Self {
        let plain = |OwnEntry { term, command, .. }| Entry { term, command };
        Self {
            term: args.term,
            leader_id: args.leader_id,
            prev_log_index: args.prev_log_index,
            prev_log_term: args.prev_log_term,
            entries: args.entries.into_iter().map(plain).collect(),
            leader_commit: args.leader_commit,
        }
    }
}

/// Turns a server's calls into the dialect, and their replies back.
struct Translator {
    dialect: Dialect,
    end: ClientEnd,
}

impl Carrier for Translator {
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer {
        let args = decode::<AppendEntriesArgs>(&request).filter(|_| method == APPEND_ENTRIES);
        let hidden = || {
            let reply: Option<Vec<u8>> = self.end.call("Raft.Step", &(method, &request))?;
            reply.ok_or(RpcError::Failed)
        };
        let reply: HintedReply = match (self.dialect, args) {
            (Dialect::OwnReply, Some(args)) => self.end.call(method, &args)?,
            (Dialect::OwnTypes, Some(args)) => self.end.call(method, &OwnArgs::from(args))?,
            (Dialect::OwnHeartbeats, Some(args)) if args.entries.is_empty() => return hidden(),
            (Dialect::SomeHidden, Some(_)) if labrt::rand::rng().random_ratio(1, 10) => {
                return hidden();
            }
            (Dialect::AllHidden, _) => return hidden(),
            _ => return self.end.exchange(method, request),
        };
        Ok(encode(&AppendEntriesReply::from(reply)))
    }
}

/// A server that serves the dialect.
struct Speaker {
    dialect: Dialect,
    inner: Arc<dyn Raft>,
    killed: Arc<AtomicBool>,
}

impl Raft for Speaker {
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
        let plain = services.iter().cloned().fold(Server::new(), Server::service);
        let hidden = plain.clone();
        let own = Service::new(SERVICE)
            .method("Step", move |(method, request): (String, Vec<u8>)| {
                hidden.handle(&method, &request).ok()
            })
            .method("Hello", |from: ServerId| from);
        let append = move |args: AppendEntriesArgs| {
            let reply = plain.handle(APPEND_ENTRIES, &encode(&args)).expect("it is served");
            HintedReply::from(decode::<AppendEntriesReply>(&reply).expect("the contract's reply"))
        };
        services.push(match self.dialect {
            Dialect::OwnReply => own.method("AppendEntries", append),
            Dialect::OwnTypes => {
                own.method("AppendEntries", move |own: OwnArgs| append(own.into()))
            }
            _ => own,
        });
        services
    }
}

fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_stdvec(message).expect("a message can be encoded")
}
