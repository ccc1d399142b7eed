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
    // To save the whole log each time is too slow for the thousands of entries in 4b. Before that
    // suite, save each entry under its index as the key, save null for a removed one, and change
    // `persist` and `onBegin` to match.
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
        // Elections (§5.2): set the election timer with `setTimer`. All times are in milliseconds.
        // Draw 400 to 800 from `random()`, anew each time. Restart the timer only when this server
        // hears from the current leader, grants a vote, starts an election, or stops leading.
        //
        // When the election timer runs out and this server does not lead: begin a new term, vote
        // for this server, save both, and send "Raft.RequestVote" to all others. Every 100 ms, ask
        // those again who have not answered. With the votes of a majority, its own included, it
        // leads.
        // It adds no blank entry (§8): the courses' tests expect the first command at index 1.
        //
        // A leader sends "Raft.AppendEntries" to all others as soon as it has won. It does so again
        // every 100 ms, but no more often while it has no new entries. A follower gets all entries
        // from its next index on; if it has not answered since it last got some, it gets a
        // heartbeat.
        // After a success, the follower matches up to the last entry that was sent; a late answer
        // never lowers that. After a refusal, go on from `nextIndex`, but stay above what matches.
        todo("start elections, and remove this line");
    }

    private void persist() {
        save("state", new Persistent(term, votedFor, log));
    }

    record Ballot(int term, int candidateId, int lastLogIndex, int lastLogTerm) {}

    record BallotReply(int term, boolean voteGranted) {}

    /**
     * In every message and every answer, a later term makes this server a follower in that term,
     * with no vote (§5.1). A message of an earlier term is refused. An answer counts only if the
     * term and the role are still those in which it was asked for. It is null if it was lost.
     */
    private BallotReply requestVote(Ballot ballot) {
        // Vote for one candidate in a term, also when it asks again, and only for a log that is at
        // least as up to date (§5.4.1).
        return new BallotReply(term, false);
    }

    /** Without entries it is a heartbeat. */
    record Append(
            int term, int leaderId, int prevLogIndex, int prevLogTerm, List<Entry> entries,
            int leaderCommit) {}

    /** {@code nextIndex} is where the leader should go on. */
    record AppendReply(int term, boolean success, int nextIndex) {}

    private AppendReply appendEntries(Append message) {
        // A heartbeat takes the same steps (§5.3):
        // 1. The sender leads this term, so a candidate gives up. Restart the election timer.
        // 2. Refuse if the log has no entry of `prevLogTerm` at `prevLogIndex`. Then `nextIndex` is
        //    one past the end of a log that is too short, or else the first index of the
        //    conflicting term.
        // 3. Remove entries only from the first conflict on, append what is missing, and save.
        // 4. The message ends at `prevLogIndex` plus the number of its entries. Commit as far as
        //    the leader has, but not past that end, and never go back. Call `apply` for each newly
        //    committed entry, in order.
        // 5. On success, `nextIndex` is one past that end.
        return new AppendReply(term, false, 1);
    }

    @Override
    protected Started onStart(Object command) {
        // A leader appends the command to its log, saves it, and sends it to the others (§5.3). An
        // entry is committed, with all before it, when a majority has it and it is of this term
        // (§5.4.2). The leader counts itself, and applies committed entries, too.
        // Return the entry's index and the term; null if this server does not lead.
        return null;
    }

    @Override
    protected State onState() {
        return new State(term, leads);
    }
}
