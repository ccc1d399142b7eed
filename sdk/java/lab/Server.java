package lab;

import java.util.Map;

/**
 * A Raft: a {@link Node} that agrees on commands. That class describes messages, timers and
 * storage.
 *
 * <p>Derive a class, write its {@code on…} methods, and hand it to the grader:
 *
 * <pre>{@code
 * public static void main(String[] args) {
 *     Server.run(Raft::new);
 * }
 * }</pre>
 */
public abstract class Server extends Node {
    /** Where a command will be in the log, and the current term. */
    public record Started(int index, int term) {}

    /** The current term, and whether this server leads it. */
    public record State(int term, boolean leader) {}

    /** The state machine in this process; null if it is the grader's. */
    private Kv.StateMachine machine;

    // What you write.

    /**
     * A client asks for agreement on a command, a {@link Long} or a {@link String}.
     *
     * @return the place that the command will have, or null if this server does not lead
     */
    protected abstract Started onStart(Object command);

    /** Somebody asks for the current term, and whether this server leads it. */
    protected abstract State onState();

    /**
     * The state machine has taken a snapshot after the command at {@code index}. Keep {@code data},
     * and discard the log up to that index. The suites {@code snapshots} and {@code kv} need this.
     */
    protected void onSnapshot(int index, String data) {
        throw new UnsupportedOperationException(
                "the server does not support snapshots. Override `onSnapshot`");
    }

    // What you call.

    /** Hands a committed command to the state machine: each once, in the order of the log. */
    public final void apply(int index, Object command) {
        if (machine == null) {
            act("apply", "index", index, "command", command);
        } else {
            defer(() -> machine.apply(index, command));
        }
    }

    /** Hands a snapshot to the state machine, in place of all commands up to {@code index}. */
    public final void restore(int index, String data, Void... none) {
        if (machine == null) {
            act("restore", "index", index, "data", data);
        } else {
            defer(() -> machine.restore(index, data));
        }
    }

    // How it works.

    final void applyTo(Kv.StateMachine machine) {
        this.machine = machine;
    }

    @Override
    final void handle(Map<?, ?> event) {
        switch ((String) event.get("type")) {
            case "start" -> reply(event.get("id"), onStart(event.get("command")));
            case "state" -> reply(event.get("id"), onState());
            case "snapshot" ->
                    onSnapshot(((Long) event.get("index")).intValue(), (String) event.get("data"));
            default -> super.handle(event);
        }
    }
}
