//! The reference Raft with leases, which are kept by reading its messages.

use std::sync::Arc;

use contracts::raft::{
    APPEND_ENTRIES, AppendEntriesArgs, AppendEntriesReply, Command, Config, REQUEST_VOTE, Raft,
    RequestVoteArgs, RequestVoteReply, SERVICE, ServerId, Snapshot, Snapshots, Started, Term,
    Updates,
};
use labrpc::tap::decode;
use labrpc::{Answer, Carrier, ClientEnd, Server, Service};
use labrt::sync::Mutex;
use labrt::time::{Duration, Instant};

/// For so long after a leader's message, a follower gives no vote. It is Raft's shortest election
/// timeout, so the follower does not start an election either.
const PROMISE: Duration = Duration::from_millis(350);
/// Less than 0.9 / 1.1 of the promise: the leader's clock may be slow, and a follower's fast.
const LEASE: Duration = Duration::from_millis(280);

/// For each server, the term and the sending time of the latest AppendEntries that it has answered.
type Answered = Arc<Mutex<Vec<Option<(Term, Instant)>>>>;

/// A Raft that knows for how long it leads.
#[derive(Debug)]
pub struct Leasing {
    raft: Arc<kv_raft::Server>,
    answered: Answered,
    /// When the promise to the leader ends. Held while a request is handled.
    promised: Mutex<Instant>,
}

impl Leasing {
    /// Whether nobody else can have been elected since this server won `term`.
    pub(crate) fn still_leads(&self, term: Term) -> bool {
        let answered = self.answered.lock().clone();
        let holds = |(of, at): &&(Term, Instant)| *of == term && at.elapsed() < LEASE;
        let promises = answered.iter().flatten().filter(holds).count();
        promises >= answered.len() / 2 && self.raft.state() == (term, true)
    }

    fn append_entries(&self, raft: &Server, args: &AppendEntriesArgs) -> AppendEntriesReply {
        let mut promised = self.promised.lock();
        if args.term >= self.raft.state().0 {
            *promised = Instant::now() + PROMISE;
        }
        call(raft, APPEND_ENTRIES, args)
    }

    fn request_vote(&self, raft: &Server, args: &RequestVoteArgs) -> RequestVoteReply {
        let promised = self.promised.lock();
        if Instant::now() < *promised {
            return RequestVoteReply { term: self.raft.state().0, vote_granted: false };
        }
        call(raft, REQUEST_VOTE, args)
    }
}

/// Calls a handler of the Raft in this process.
fn call<R: serde::de::DeserializeOwned>(
    raft: &Server,
    method: &str,
    args: &impl serde::Serialize,
) -> R {
    let request = postcard::to_stdvec(args).expect("a request can be encoded");
    decode(&raft.handle(method, &request).expect("Raft serves it")).expect("a reply of ours")
}

/// The way to one peer, which notes the AppendEntries that it answers.
struct Link {
    peer: ServerId,
    end: ClientEnd,
    answered: Answered,
}

impl Carrier for Link {
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer {
        let args = decode::<AppendEntriesArgs>(&request).filter(|_| method == APPEND_ENTRIES);
        let sent = Instant::now();
        let answer = self.end.exchange(method, request)?;
        if let Some((args, reply)) = args.zip(decode::<AppendEntriesReply>(&answer))
            && reply.term == args.term
        {
            let latest = &mut self.answered.lock()[self.peer];
            *latest = (*latest).max(Some((args.term, sent)));
        }
        Ok(answer)
    }
}

impl Snapshots for Leasing {
    fn make_with_snapshots(config: Config<Updates>) -> Arc<Self> {
        let answered = Arc::new(Mutex::new(vec![None; config.peers.len()]));
        let link = |(peer, end): (ServerId, &ClientEnd)| {
            let link = Link { peer, end: end.clone(), answered: Arc::clone(&answered) };
            ClientEnd::over(end.name().to_owned(), Arc::new(link))
        };
        let peers = config.peers.iter().enumerate().map(link).collect();
        // It may have made a promise just before it crashed.
        let promised = Mutex::new(Instant::now() + PROMISE);
        let raft = kv_raft::Server::make_with_snapshots(Config { peers, ..config });
        Arc::new(Self { raft, answered, promised })
    }

    fn snapshot(&self, snapshot: Snapshot) {
        self.raft.snapshot(snapshot);
    }
}

impl Raft for Leasing {
    fn make(config: Config) -> Arc<Self> {
        Self::make_with_snapshots(config.into())
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.raft.start(command)
    }

    fn state(&self) -> (Term, bool) {
        self.raft.state()
    }

    fn kill(&self) {
        self.raft.kill();
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let services = || Arc::clone(&self.raft).services();
        let raft = || services().into_iter().fold(Server::new(), Server::service);
        let (voter, follower) = ((self.clone(), raft()), (self.clone(), raft()));
        let ours = Service::new(SERVICE)
            .method("RequestVote", move |args| voter.0.request_vote(&voter.1, &args))
            .method("AppendEntries", move |args| follower.0.append_entries(&follower.1, &args));
        // Of two methods with one name, the later one counts.
        services().into_iter().chain([ours]).collect()
    }
}
