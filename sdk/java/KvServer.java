import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import lab.Json;
import lab.Kv;
import lab.Request;

/** A key/value service on the Raft beside it (§8 of the paper). Reads go through the log. */
public final class KvServer implements Kv.StateMachine {
    static final String EXECUTE = "Kv.Execute";
    /** A request waits so many milliseconds for its entry: a leader may be cut off. */
    private static final double PATIENCE = 500;

    /** A call with its number. A retry has the same number. */
    record Operation(int client, int sequence, Kv.Call call) {}

    record Response(boolean done, String value) {}

    /**
     * The state that a snapshot holds.
     *
     * @param latest the duplicate table: the latest operation of each client that has taken effect
     */
    record Store(Map<String, String> values, Map<Integer, Integer> latest) {}

    /** A request that waits for the entry at an index, until its timer runs out. */
    private record Waiting(Request<Operation> request, int index, String timer) {}

    private final Raft raft;
    private final int snapshotEvery;
    private final List<Waiting> waiting = new ArrayList<>();
    private Store store = new Store(new TreeMap<>(), new TreeMap<>());
    private int snapshotIndex;
    private long requests;

    public static void main(String[] args) {
        Kv.run(Raft::new, KvServer::new, KvClient::new);
    }

    private KvServer(Raft raft, int snapshotEvery) {
        this.raft = raft;
        this.snapshotEvery = snapshotEvery;
        raft.receive(EXECUTE, Operation.class, this::execute);
    }

    private void execute(Request<Operation> request) {
        var started = raft.onStart(Json.encode(request.args()));
        if (started == null) {
            request.reply(new Response(false, null));
            return;
        }
        var wait = new Waiting(request, started.index(), "request " + requests++);
        waiting.add(wait);
        raft.setTimer(wait.timer(), PATIENCE, () -> respond(wait));
    }

    /** Another leader's entry may stand at the request's index, so only the table tells. */
    private void respond(Waiting wait) {
        waiting.removeIf(other -> other == wait);
        raft.stopTimer(wait.timer());
        var operation = wait.request().args();
        boolean done = hasApplied(operation);
        boolean reads = done && operation.call().op().equals("get");
        var value = reads ? store.values().getOrDefault(operation.call().key(), "") : null;
        wait.request().reply(new Response(done, value));
    }

    private void respondUpTo(int index) {
        for (var wait : List.copyOf(waiting)) {
            if (wait.index() <= index) {
                respond(wait);
            }
        }
    }

    private boolean hasApplied(Operation operation) {
        return operation.sequence() <= store.latest().getOrDefault(operation.client(), 0);
    }

    @Override
    public void apply(int index, Object command) {
        var operation = Json.decode((String) command, Operation.class);
        if (!hasApplied(operation)) {
            store.latest().put(operation.client(), operation.sequence());
            var call = operation.call();
            if (call.op().equals("put")) {
                store.values().put(call.key(), call.value());
            } else if (call.op().equals("append")) {
                store.values().merge(call.key(), call.value(), String::concat);
            }
        }
        respondUpTo(index);
        if (snapshotEvery > 0 && index - snapshotIndex >= snapshotEvery) {
            snapshotIndex = index;
            raft.onSnapshot(index, Json.encode(store));
        }
    }

    @Override
    public void restore(int index, String data) {
        store = Json.decode(data, Store.class);
        snapshotIndex = index;
        respondUpTo(index);
    }
}
