//! Adds leader leases to the reference Raft. The wrapper tracks the leases by inspecting Raft's RPC
//! messages.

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

/// Time after a leader's message during which a follower promises not to vote. This value equals
/// Raft's minimum election timeout, so the follower does not start an election during this time
/// either.
const NO_VOTE_PERIOD: Duration = *kv_raft::timing::ELECTION_TIMEOUT.start();
/// Duration of a leader's lease. It is less than 0.9 / 1.1 of `NO_VOTE_PERIOD`, because the
/// leader's clock may run slow while a follower's clock runs fast.
const LEASE_DURATION: Duration = NO_VOTE_PERIOD.saturating_mul(4).checked_div(5).unwrap();

/// The latest acknowledged `AppendEntries` request for each server, as the request's term and send
/// time. A reply counts as an acknowledgement if it has the same term as the request.
type LatestAcks = Arc<Mutex<Vec<Option<(Term, Instant)>>>>;

/// A Raft server that tracks a lease, during which no other server can become leader.
#[derive(Debug)]
pub struct Leasing {
    raft: Arc<kv_raft::Server>,
    answered: LatestAcks,
    /// The time until which this server has promised the leader not to vote. The lock is held while
    /// an RPC is handled.
    no_vote_until: Mutex<Instant>,
}

impl Leasing {
    /// Returns whether this server still holds its lease for `term`. If so, no other server can
    /// have been elected since this server won `term`.
    pub(crate) fn still_leads(&self, term: Term) -> bool {
        let answered = self.answered.lock().clone();
        let is_fresh = |(ack_term, sent): &&(Term, Instant)| {
            *ack_term == term && sent.elapsed() < LEASE_DURATION
        };
        let promises = answered.iter().flatten().filter(is_fresh).count();
        promises >= answered.len() / 2 && self.raft.state() == (term, true)
    }

    fn append_entries(&self, raft: &Server, args: &AppendEntriesArgs) -> AppendEntriesReply {
        let mut no_vote_until = self.no_vote_until.lock();
        if args.term >= self.raft.state().0 {
            *no_vote_until = Instant::now() + NO_VOTE_PERIOD;
        }
        call_handler(raft, APPEND_ENTRIES, args)
    }

    fn request_vote(&self, raft: &Server, args: &RequestVoteArgs) -> RequestVoteReply {
        let no_vote_until = self.no_vote_until.lock();
        if Instant::now() < *no_vote_until {
            return RequestVoteReply { term: self.raft.state().0, vote_granted: false };
        }
        call_handler(raft, REQUEST_VOTE, args)
    }
}

/// Calls an RPC handler of the wrapped Raft server directly, without using the network.
fn call_handler<R: serde::de::DeserializeOwned>(
    raft: &Server,
    method: &str,
    args: &impl serde::Serialize,
) -> R {
    let request = postcard::to_vec(args).expect("a request can be encoded");
    decode(&raft.handle(method, &request).expect("Raft serves it")).expect("a reply of ours")
}

/// The connection to one peer. It records the latest `AppendEntries` request that the peer has
/// answered.
struct Link {
    peer: ServerId,
    end: ClientEnd,
    answered: LatestAcks,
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
        // Start with an active promise not to vote, because the server may have made such a promise
        // just before it crashed.
        let no_vote_until = Mutex::new(Instant::now() + NO_VOTE_PERIOD);
        let raft = kv_raft::Server::make_with_snapshots(Config { peers, ..config });
        Arc::new(Self { raft, answered, no_vote_until })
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
        let raft = || Server::from(services());
        let (voter, follower) = ((self.clone(), raft()), (self.clone(), raft()));
        let overrides = Service::new(SERVICE)
            .method("RequestVote", move |args| voter.0.request_vote(&voter.1, &args))
            .method("AppendEntries", move |args| follower.0.append_entries(&follower.1, &args));
        // Put the overriding service last, because a later method replaces an earlier method with
        // the same name.
        services().into_iter().chain([overrides]).collect()
    }
}
