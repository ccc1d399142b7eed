import lab.Kv;
import lab.Request;

/** A key/value service to be written, on your Raft (§8). */
public final class KvServer implements Kv.StateMachine {
    /** What a client sends. Add what a server needs to recognize a retry. */
    record Operation(Kv.Call call) {}

    record Response(boolean done, String value) {}

    private final Raft raft;
    /** It takes a snapshot after so many commands; 0 for never. */
    private final int snapshotEvery;

    public static void main(String[] args) {
        Kv.run(Raft::new, KvServer::new, KvClient::new);
    }

    private KvServer(Raft raft, int snapshotEvery) {
        this.raft = raft;
        this.snapshotEvery = snapshotEvery;
        raft.receive("Kv.Execute", Operation.class, this::execute);
    }

    private void execute(Request<Operation> request) {
        // Give the operation to `raft.onStart` as a string, which `lab.Json.encode` makes; a get,
        // too. Reply when it is applied, or when a timer of 500 ms runs out: a leader that is cut
        // off never commits. Another leader's entry may come to stand at its index, so answer that
        // it is done only if this operation has taken effect.
        request.reply(new Response(false, null));
    }

    @Override
    public void apply(int index, Object command) {
        // An operation may be in the log twice, and takes effect once: note the number of each
        // client's latest one. When a snapshot is due, give the whole state to `raft.onSnapshot`,
        // including those numbers.
    }

    @Override
    public void restore(int index, String data) {
        // Replace the state with that of the snapshot.
    }
}
