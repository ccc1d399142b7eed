package lab;

import java.util.function.BiFunction;
import java.util.function.Supplier;

/** A key/value service on a Raft, for the suite {@code kv}. */
public final class Kv {
    /**
     * A call that a client is to make. The client gets it through {@link Node#receiveCalls}, and
     * answers a get with the value: "" for a key that has none.
     *
     * @param op "get", "put" or "append"
     * @param value null for a get
     */
    public record Call(String op, String key, String value) {}

    /**
     * The part of a server that gets what its Raft has committed. These methods run after the
     * Raft's own has returned, so they may call the Raft.
     */
    public interface StateMachine {
        /** Carries out the command at an index of the log. */
        void apply(int index, Object command);

        /** Replaces the state with a snapshot of all commands up to {@code index}. */
        void restore(int index, String data);
    }

    private Kv() {}

    /**
     * Makes a Raft, a server of the service or a client, as the grader asks, and lets it talk to
     * the grader until the process is ended.
     *
     * @param server gets a Raft that is about to begin, on which it may serve methods. It also gets
     *     the number of commands after which it takes a snapshot; 0 for never
     * @param client its {@link Node#me} is a number that no other client has
     */
    public static <R extends Server> void run(
            Supplier<R> raft, BiFunction<R, Integer, StateMachine> server,
            Supplier<? extends Node> client) {
        Node.converse(init -> {
            if ("kv-client".equals(init.get("role"))) {
                return client.get().knowing(init);
            }
            var made = raft.get();
            made.knowing(init);
            if ("kv-server".equals(init.get("role"))) {
                int every = init.get("snapshot_every") instanceof Long n ? n.intValue() : 0;
                made.applyTo(server.apply(made, every));
            }
            return made;
        });
    }
}
