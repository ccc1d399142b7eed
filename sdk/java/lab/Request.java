package lab;

/** A message or a call that a server has got. The server may reply at once or in a later event. */
public final class Request<A> {
    private final Node node;
    /** Null for a one-way message. */
    private final Object id;
    private final Integer from;
    private final A args;

    Request(Node node, Object id, Integer from, A args) {
        this.node = node;
        this.id = id;
        this.from = from;
        this.args = args;
    }

    /** The arguments of the message, or the call. */
    public A args() {
        return args;
    }

    /** Number of the sender; null for the test, and in the labs raft and kv. */
    public Integer from() {
        return from;
    }

    /**
     * Answers it, once. For a one-way message this does nothing.
     *
     * @param result null if the lab's answer to a call has no data. To another server, null looks
     *     like a lost answer
     */
    public void reply(Object result) {
        if (id != null) {
            node.reply(id, result);
        }
    }
}
