import lab.Node;
import lab.Request;

/** A server to be written. README.md shows the lab's calls, answers and events as JSON. */
public final class Main extends Node {
    public static void main(String[] args) {
        Node.run(Main::new);
    }

    /** Starts a server, also after a crash. */
    @Override
    protected void onBegin() {
        // `init` reads the value that the test starts this server with, if the lab has one. `load`
        // reads what an earlier life has stored with `save`.
        receiveCalls(Object.class, this::call);
        // Serve your own methods here, for example `serve("Lab.Ping", Ping.class, this::ping)`.
        // Another server reaches one with `send`.
    }

    /**
     * Gets a call of the test. Replace {@code Object} with the class of the lab's calls: a number,
     * a record, or {@code lab.Variant} if there are several kinds.
     */
    private void call(Request<Object> call) {
        // Report the lab's events with `emit`. Answer with `call.reply`, now or in a later event;
        // the answer is null if it has no data.
        todo("answer the test's calls");
    }
}
