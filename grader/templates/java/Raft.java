import java.util.ArrayList;
import java.util.List;

import lab.Server;

/** A Raft to be written. Sections (§) and figures are those of the extended Raft paper. */
public final class Raft extends Server {
    /** A command in the log. */
    record Entry(int term, Object command) {}

    /** What a server must remember after a crash. */
    record Persistent(int term, Integer votedFor, List<Entry> log) {}

    // Persistent state (Figure 2). Call `persist` whenever it changes, before you answer or send
    // anything.
    private int term;
    private Integer votedFor;
    private List<Entry> log;
    // Volatile state (Figure 2). The first entry of the log has the index 1.
    private boolean leads;
    private int committed;

    public static void main(String[] args) {
        Server.run(Raft::new);
    }

    /** Continues where an earlier life of this server ended. */
    @Override
    protected void onBegin() {
        var saved = load("state", Persistent.class).orElse(new Persistent(0, null, List.of()));
        term = saved.term();
        votedFor = saved.votedFor();
        log = new ArrayList<>(saved.log());
        serve("Raft.RequestVote", Ballot.class, this::requestVote);
        serve("Raft.AppendEntries", Append.class, this::appendEntries);
        // Elections (§5.2): set a timer that runs out if this server hears of no leader for several
        // heartbeats. Draw its time from `random()`, so that not all servers stand at once. When it
        // runs out, begin a new term, vote for this server, save both, and send "Raft.RequestVote"
        // to all others. With the votes of a majority it leads.
        // It adds no blank entry (§8): the courses' tests expect the first command at index 1.
        // A leader's timer: send "Raft.AppendEntries" to all others, some ten times a second.
        todo("start elections, and remove this line");
    }

    private void persist() {
        save("state", new Persistent(term, votedFor, log));
    }

    record Ballot(int term, int candidateId, int lastLogIndex, int lastLogTerm) {}

    record BallotReply(int term, boolean voteGranted) {}

    /** In every message and every answer, a later term makes this server a follower (§5.1). */
    private BallotReply requestVote(Ballot ballot) {
        // Vote once in a term, and only for a log that is at least as up to date (§5.4.1).
        return new BallotReply(term, false);
    }

    /** Without entries it is a heartbeat. */
    record Append(
            int term, int leaderId, int prevLogIndex, int prevLogTerm, List<Entry> entries,
            int leaderCommit) {}

    /** {@code nextIndex} is where the leader should go on. */
    record AppendReply(int term, boolean success, int nextIndex) {}

    private AppendReply appendEntries(Append message) {
        // Refuse what does not fit to the log (§5.3), and say with `nextIndex` where the leader
        // should go on. Remove only entries that conflict. Then commit as far as the leader has,
        // and `apply` each committed entry, in order.
        return new AppendReply(term, false, 1);
    }

    @Override
    protected Started onStart(Object command) {
        // A leader appends the command to its log, saves it, and sends it to the others (§5.3). An
        // entry is committed when a majority has it and it is of this term (§5.4.2).
        // Return the entry's index and the term; null if this server does not lead.
        return null;
    }

    @Override
    protected State onState() {
        return new State(term, leads);
    }
}
