import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

import lab.Server;

/** Raft, as in Figures 2 and 13 of the extended paper. Section numbers (§) are the paper's. */
public final class Raft extends Server {
    // Times are in milliseconds.

    /** A leader sends to each follower this often (§5.2). */
    private static final double HEARTBEAT = 100;
    /** The election timer runs for a time between these (§5.2, §9.3): over three heartbeats. */
    private static final double SHORTEST_ELECTION = 350;
    private static final double LONGEST_ELECTION = 700;
    /** A candidate asks again after this time if a ballot or its answer got lost (§5.1). */
    private static final double BALLOT = 100;
    /** A follower that has not answered for this long gets heartbeats without entries. */
    private static final double SILENCE = 1000;
    /** The most entries in one message. */
    private static final int MOST_ENTRIES = 1000;
    /** The most calls to one server that wait for an answer. */
    private static final int MOST_CALLS = 50;

    private enum Role { FOLLOWER, CANDIDATE, LEADER }

    /** The server that this one has voted for in a term; null for none. */
    record Vote(int term, Integer candidate) {}

    record Ballot(int term, int candidateId, int lastLogIndex, int lastLogTerm) {}

    record BallotReply(int term, boolean voteGranted) {}

    /** Without entries it is a heartbeat. */
    record Append(
            int term, int leaderId, int prevLogIndex, int prevLogTerm, List<Log.Entry> entries,
            int leaderCommit) {
        int lastIndex() {
            return prevLogIndex + entries.size();
        }
    }

    /** An answer to a leader. */
    private interface Reply {
        int term();
    }

    /** {@code nextIndex} is where the leader should go on. */
    record AppendReply(int term, boolean success, int nextIndex) implements Reply {}

    record Install(
            int term, int leaderId, int lastIncludedIndex, int lastIncludedTerm, String data) {}

    record InstallReply(int term) implements Reply {}

    /** What this server knows of another one. */
    private static final class Peer {
        final int id;
        /** Whether it has answered the ballot of this term. */
        boolean hasAnswered;
        /** As in Figure 2. */
        int nextIndex;
        int matchIndex;
        /** The leader's latest message, until it is answered: one at a time carries entries. */
        Object underWay;
        /** When it last answered. */
        double heard;
        /** Calls that wait for its answer. */
        int calls;

        Peer(int id) {
            this.id = id;
        }
    }

    private final List<Peer> peers = new ArrayList<>();
    private Role role = Role.FOLLOWER;
    private Vote vote;
    private Log log;
    /** The highest index that is known to be committed; all up to it are applied. */
    private int committed;
    private int votes;

    public static void main(String[] args) {
        Server.run(Raft::new);
    }

    @Override
    protected void onBegin() {
        vote = load("vote", Vote.class).orElse(new Vote(0, null));
        log = new Log(this);
        if (log.snapshot().index() > 0) {
            restoreSnapshot();
        }
        for (int id = 0; id < servers(); id++) {
            if (id != me()) {
                peers.add(new Peer(id));
            }
        }
        serve("Raft.RequestVote", Ballot.class, this::requestVote);
        serve("Raft.AppendEntries", Append.class, this::appendEntries);
        serve("Raft.InstallSnapshot", Install.class, this::installSnapshot);
        restartElectionTimer();
    }

    @Override
    protected State onState() {
        return new State(vote.term(), role == Role.LEADER);
    }

    private void setVote(int term, Integer candidate) {
        vote = new Vote(term, candidate);
        save("vote", vote);
    }

    private boolean is(Role role, int term) {
        return this.role == role && vote.term() == term;
    }

    /** Whoever shows a later term makes this server a follower in that term (§5.1). */
    private void observe(int term) {
        if (term > vote.term()) {
            setVote(term, null);
            stepDown();
        }
    }

    private void stepDown() {
        if (role == Role.LEADER) {
            stopTimer("heartbeat");
            restartElectionTimer();
        }
        role = Role.FOLLOWER;
        stopTimer("ballots");
    }

    /** Calls a peer, unless too many calls wait for its answer. */
    private <R> void call(
            Peer peer, String method, Object args, Class<R> type, Consumer<R> then) {
        if (peer.calls == MOST_CALLS) {
            return;
        }
        peer.calls++;
        send(peer.id, method, args, type, reply -> {
            peer.calls--;
            if (reply != null) {
                peer.heard = now();
            }
            then.accept(reply);
        });
    }

    // Elections (§5.2)

    private void restartElectionTimer() {
        setTimer("election", random().nextDouble(SHORTEST_ELECTION, LONGEST_ELECTION), this::stand);
    }

    private void stand() {
        role = Role.CANDIDATE;
        setVote(vote.term() + 1, me());
        votes = 1;
        for (var peer : peers) {
            peer.hasAnswered = false;
        }
        restartElectionTimer();
        countVotes();
        askForVotes();
    }

    private void askForVotes() {
        if (role != Role.CANDIDATE) {
            return;
        }
        var ballot = new Ballot(vote.term(), me(), log.lastIndex(), log.lastTerm());
        for (var peer : peers) {
            if (!peer.hasAnswered) {
                call(peer, "Raft.RequestVote", ballot, BallotReply.class,
                        reply -> onVote(peer, ballot, reply));
            }
        }
        setTimer("ballots", BALLOT, this::askForVotes);
    }

    private void onVote(Peer peer, Ballot ballot, BallotReply reply) {
        if (reply == null) {
            return;
        }
        observe(reply.term());
        if (is(Role.CANDIDATE, ballot.term()) && !peer.hasAnswered) {
            peer.hasAnswered = true;
            votes += reply.voteGranted() ? 1 : 0;
            countVotes();
        }
    }

    private void countVotes() {
        if (2 * votes > servers()) {
            lead();
        }
    }

    /** Answers a candidate (§5.2, §5.4.1). */
    private BallotReply requestVote(Ballot ballot) {
        observe(ballot.term());
        boolean isCurrent = ballot.lastLogTerm() > log.lastTerm()
                || ballot.lastLogTerm() == log.lastTerm()
                        && ballot.lastLogIndex() >= log.lastIndex();
        boolean isFree = vote.candidate() == null || vote.candidate() == ballot.candidateId();
        boolean granted = ballot.term() == vote.term() && isFree && isCurrent;
        if (granted) {
            if (vote.candidate() == null) {
                setVote(ballot.term(), ballot.candidateId());
            }
            restartElectionTimer();
        }
        return new BallotReply(vote.term(), granted);
    }

    // A leader (§5.3)

    private void lead() {
        role = Role.LEADER;
        stopTimer("election");
        stopTimer("ballots");
        for (var peer : peers) {
            peer.nextIndex = log.lastIndex() + 1;
            peer.matchIndex = 0;
            peer.underWay = null;
            peer.heard = now();
        }
        sendHeartbeats();
    }

    private void sendHeartbeats() {
        for (var peer : peers) {
            replicate(peer);
        }
        setTimer("heartbeat", HEARTBEAT, this::sendHeartbeats);
    }

    @Override
    protected Started onStart(Object command) {
        if (role != Role.LEADER) {
            return null;
        }
        log.append(new Log.Entry(vote.term(), command));
        for (var peer : peers) {
            if (peer.underWay == null) {
                replicate(peer);
            }
        }
        commit();
        return new Started(log.lastIndex(), vote.term());
    }

    /** Sends a peer the entries or the snapshot that it lacks, or else a heartbeat. */
    private void replicate(Peer peer) {
        int most = now() - peer.heard > SILENCE ? 0 : MOST_ENTRIES;
        if (peer.nextIndex <= log.snapshot().index() && most > 0) {
            sendSnapshot(peer);
            return;
        }
        int before = Math.max(peer.nextIndex - 1, log.snapshot().index());
        var message = new Append(
                vote.term(), me(), before, log.termAt(before), log.after(before, most), committed);
        transfer(peer, "Raft.AppendEntries", message, AppendReply.class, reply -> {
            if (reply.success()) {
                matches(peer, message.lastIndex());
            } else if (before == peer.nextIndex - 1) {
                peer.nextIndex = Math.max(Math.min(reply.nextIndex(), before), peer.matchIndex + 1);
            }
        });
    }

    /**
     * Sends a leader's message, and goes on until the peer has all entries. Answers may come late
     * and in any order; {@code learn} gets those that come while this server leads the same term.
     */
    private <R extends Reply> void transfer(
            Peer peer, String method, Object message, Class<R> type, Consumer<R> learn) {
        int term = vote.term();
        peer.underWay = message;
        call(peer, method, message, type, reply -> {
            if (peer.underWay == message) {
                peer.underWay = null;
            }
            if (reply == null) {
                return;
            }
            observe(reply.term());
            if (is(Role.LEADER, term)) {
                learn.accept(reply);
                if (peer.underWay == null && peer.nextIndex <= log.lastIndex()) {
                    replicate(peer);
                }
            }
        });
    }

    /** A peer has this leader's log up to an index. */
    private void matches(Peer peer, int index) {
        if (index > peer.matchIndex) {
            peer.matchIndex = index;
            peer.nextIndex = index + 1;
            commit();
        }
    }

    /** A majority holds an entry of this term: it and all before it are committed (§5.4.2). */
    private void commit() {
        int[] held = new int[servers()];
        held[me()] = log.lastIndex();
        for (var peer : peers) {
            held[peer.id] = peer.matchIndex;
        }
        Arrays.sort(held);
        int index = held[(servers() - 1) / 2];
        if (log.termAt(index) == vote.term()) {
            commitUpTo(index);
        }
    }

    private void commitUpTo(int index) {
        while (committed < index) {
            committed++;
            apply(committed, log.commandAt(committed));
        }
    }

    // A follower (§5.3)

    /** Whether a leader's term is current. If so, this server follows that leader. */
    private boolean follows(int term) {
        observe(term);
        if (term < vote.term()) {
            return false;
        }
        stepDown();
        restartElectionTimer();
        return true;
    }

    private AppendReply appendEntries(Append message) {
        if (!follows(message.term())) {
            return new AppendReply(vote.term(), false, 0);
        }
        int before = message.prevLogIndex();
        if (before > log.lastIndex()) {
            return new AppendReply(vote.term(), false, log.lastIndex() + 1);
        }
        // Entries in the snapshot are committed, so they are the leader's, too.
        if (before >= log.snapshot().index() && log.termAt(before) != message.prevLogTerm()) {
            return new AppendReply(vote.term(), false, log.firstOfTermAt(before));
        }
        log.store(before, message.entries());
        commitUpTo(Math.min(message.leaderCommit(), message.lastIndex()));
        return new AppendReply(vote.term(), true, message.lastIndex() + 1);
    }

    // Snapshots (§7)

    @Override
    protected void onSnapshot(int index, String data) {
        if (index > log.snapshot().index()) {
            log.compact(new Log.Snapshot(index, log.termAt(index), data));
        }
    }

    private void sendSnapshot(Peer peer) {
        var snapshot = log.snapshot();
        var message = new Install(
                vote.term(), me(), snapshot.index(), snapshot.term(), snapshot.data());
        transfer(peer, "Raft.InstallSnapshot", message, InstallReply.class,
                reply -> matches(peer, snapshot.index()));
    }

    /** A late snapshot would take the state machine back. */
    private InstallReply installSnapshot(Install message) {
        int index = message.lastIncludedIndex();
        if (follows(message.term()) && index > committed) {
            log.compact(new Log.Snapshot(index, message.lastIncludedTerm(), message.data()));
            restoreSnapshot();
        }
        return new InstallReply(vote.term());
    }

    private void restoreSnapshot() {
        committed = log.snapshot().index();
        restore(committed, log.snapshot().data());
    }
}
