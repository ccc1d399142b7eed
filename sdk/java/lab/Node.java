package lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A server of a distributed-systems lab: one life of it. After a crash, a new one begins with what
 * was saved.
 *
 * <p>Derive a class, write its {@link #onBegin}, and hand it to the grader. The test talks to it
 * through {@link #init}, {@link #receiveCalls} and {@link #emit}. A Raft derives from {@link
 * Server} instead.
 *
 * <pre>{@code
 * public static void main(String[] args) {
 *     Node.run(Gossip::new);
 * }
 *
 * protected void onBegin() {
 *     receiveCalls(Long.class, call -> {
 *         for (int peer = 0; peer < servers(); peer++) {
 *             send(peer, "Gossip.Hear", call.args());
 *         }
 *         call.reply(null);
 *     });
 *     receive("Gossip.Hear", Long.class, message -> emit(message.args()));
 * }
 * }</pre>
 *
 * <p>The grader starts one process for each server and tells it what happens, one event at a time.
 * A method never waits: it says what is to be done later, with {@link #send} and {@link #setTimer}.
 * So you need neither threads nor locks.
 *
 * <p>Time is the run's own and stands still while your code runs. Use {@link #now}, {@link
 * #setTimer} and {@link #random} in place of Java's clocks and random numbers. Then each run can be
 * repeated by its seed. One more thing in Java would spoil that: the order of a {@code Set.of}, a
 * {@code Map.of}, and a {@code HashSet} or {@code HashMap} of enums or of objects without a {@code
 * hashCode} of their own.
 *
 * <p>Messages and what you save are records, for example
 *
 * <pre>{@code
 * record VoteReply(int term, boolean voteGranted) {}
 * }</pre>
 *
 * <p>Others see this one as {@code {"term":1,"vote_granted":true}}. A component can be a number, a
 * boolean, a string, an enum, a record, a {@link Variant}, a {@code List} or {@code Map} of these,
 * or an {@code Object} for any value.
 *
 * <p>What you print is in the log of the run.
 *
 * <p>Pass nothing for a parameter {@code Void... none}. It marks the methods that earlier versions
 * lack, so that they do not clash with a server's own methods of the same name.
 */
public abstract class Node {
    /** The code that gets the messages of one method, or the test's calls. */
    private record Handler<A>(String name, Class<A> type, Consumer<Request<A>> handle) {
        void run(Node node, Map<?, ?> event, Object args) {
            var from = Shape.as(Integer.class, event.get("from"), "from");
            handle.accept(new Request<>(node, event.get("id"), from, Shape.as(type, args, name)));
        }
    }

    /** A call that waits for its answer. */
    private record Call<R>(String method, Class<R> type, Consumer<R> then) {
        void end(Object result) {
            then.accept(Shape.as(type, result, method));
        }
    }

    /** The lines of standard input. Java's readers take longer to load and to warm up. */
    private static final class Lines {
        private final InputStream input = new FileInputStream(FileDescriptor.in);
        private byte[] bytes = new byte[1 << 13];
        /** So many bytes were read and not yet returned. */
        private int length;

        /** The next line; null after the last whole one. */
        String next() throws IOException {
            int end = 0;
            while (end == length || bytes[end] != '\n') {
                if (end < length) {
                    end++;
                    continue;
                }
                bytes = length < bytes.length ? bytes : Arrays.copyOf(bytes, 2 * length);
                int read = input.read(bytes, length, bytes.length - length);
                if (read < 0) {
                    return null;
                }
                length += read;
            }
            var line = new String(bytes, 0, end, UTF_8);
            length -= end + 1;
            System.arraycopy(bytes, end + 1, bytes, 0, length);
            return line;
        }
    }

    private final StringBuilder actions = new StringBuilder();
    private final Map<Object, Handler<?>> methods = new HashMap<>();
    private final Map<Object, Call<?>> calls = new HashMap<>();
    private final Map<Object, Runnable> timers = new HashMap<>();
    private final Queue<Runnable> deferred = new ArrayDeque<>();
    private Handler<?> callHandler;
    private long sent;
    // Null until the first event says it.
    private Map<?, ?> init;
    private Random random;
    private Double now;

    // What you write.

    /** The server begins. Load what earlier lives have saved, and serve methods. */
    protected abstract void onBegin();

    // What you call.

    /** Makes a server and lets it talk to the grader, until the process is ended. */
    public static void run(Supplier<? extends Node> make) {
        converse(init -> make.get().knowing(init));
    }

    /** Number of this server, from 0. */
    public final int me() {
        return ((Long) known(init).get("me")).intValue();
    }

    /** Number of servers in the cluster, this one included. */
    public final int servers() {
        return ((Long) known(init).get("servers")).intValue();
    }

    /** Name of the contract that this server is to fulfil, for a lab that has several. */
    public final String contract(Void... none) {
        return (String) known(init).get("kind");
    }

    /** The value that the test starts this server with; null if the lab has none. */
    public final <T> T init(Class<T> type, Void... none) {
        return Shape.as(type, known(init).get("init"), "init");
    }

    /** Milliseconds since the run began. */
    public final double now() {
        return known(now);
    }

    /** Source of random numbers that depends on the run's seed alone. */
    public final Random random() {
        return known(random);
    }

    /**
     * Lets other servers call a method, such as {@code "Raft.RequestVote"}. Only in {@link
     * #onBegin}.
     *
     * @param type the class of the arguments
     * @param handle returns the result
     */
    public final <A> void serve(String method, Class<A> type, Function<A, ?> handle) {
        receive(method, type, request -> request.reply(handle.apply(request.args())));
    }

    /**
     * Serves a method whose handler replies later, gets one-way messages, or needs the sender. Only
     * in {@link #onBegin}.
     *
     * @param type the class of the arguments
     */
    public final <A> void receive(
            String method, Class<A> type, Consumer<Request<A>> handle, Void... none) {
        methods.put(method, new Handler<>(method, type, handle));
        act("serve", "method", method);
    }

    /**
     * Lets the test call this server. Each call needs a {@link Request#reply}.
     *
     * @param type the class of the lab's calls; {@link Variant} if it has several kinds
     */
    public final <C> void receiveCalls(Class<C> type, Consumer<Request<C>> handle, Void... none) {
        callHandler = new Handler<>("receiveCalls", type, handle);
    }

    /** Tells the test of one of the lab's events, such as the delivery of a message. */
    public final void emit(Object event, Void... none) {
        act("emit", "event", event);
    }

    /** Sends a one-way message to another server. No answer comes, and it may get lost. */
    public final void send(int to, String method, Object args, Void... none) {
        act("send", "to", to, "method", method, "args", args);
    }

    /**
     * Calls a method of another server.
     *
     * @param type the class of the result
     * @param then gets the result later; null if no answer came: the message was lost, or its
     *     answer was
     */
    public final <R> void send(
            int to, String method, Object args, Class<R> type, Consumer<R> then) {
        calls.put(sent, new Call<>(method, type, then));
        act("send", "id", sent, "to", to, "method", method, "args", args);
        sent++;
    }

    /** Sets the timer {@code name} anew: {@code then} runs in so many milliseconds, once. */
    public final void setTimer(String name, double after, Runnable then) {
        timers.put(name, then);
        act("timer", "name", name, "after", after);
    }

    /** Stops the timer {@code name}, if it runs. */
    public final void stopTimer(String name) {
        if (timers.remove(name) != null) {
            act("timer", "name", name);
        }
    }

    /** Stores a value, such as a record, so that it survives a crash; null removes it. */
    public final void save(String key, Object value) {
        act("save", "key", key, "value", value);
    }

    /** What an earlier life saved last under a key. */
    public final <T> Optional<T> load(String key, Class<T> type) {
        var saved = (Map<?, ?>) known(init).get("saved");
        return Optional.ofNullable(Shape.as(type, saved.get(key), key));
    }

    /** Ends the run as "not implemented", with {@code text} and the place of this call. */
    public final void todo(String text, Void... none) {
        var caller = new Throwable().getStackTrace()[1];
        act("todo", "text", text, "location", caller.getFileName() + ":" + caller.getLineNumber());
    }

    // How it works.

    private static <T> T known(T value) {
        if (value == null) {
            throw new IllegalStateException("the server is not initialized yet. Move this call "
                    + "from the constructor or field initializer to `onBegin`");
        }
        return value;
    }

    /** Lets the server that {@code make} returns for the first event answer all events. */
    static void converse(Function<Map<?, ?>, Node> make) {
        // Standard output belongs to the conversation.
        System.setOut(System.err);
        // Java 18 and later would make classes for each use of a record, which takes longer.
        System.setProperty("jdk.reflect.useNativeAccessorOnly", "true");
        try (var answers = new FileOutputStream(FileDescriptor.out)) {
            var lines = new Lines();
            Node node = null;
            for (var line = lines.next(); line != null; line = lines.next()) {
                var event = (Map<?, ?>) Json.read(line);
                node = node == null ? make.apply(event) : node;
                answers.write(node.answerTo(event).getBytes(UTF_8));
            }
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    /** Tells this server who it is, by the first event, and returns it. */
    final Node knowing(Map<?, ?> init) {
        this.init = init;
        now = ((Number) init.get("now")).doubleValue();
        random = new Random(((Number) init.get("seed")).longValue());
        return this;
    }

    /** The actions by which this server answers an event, each on a line. */
    final String answerTo(Map<?, ?> event) {
        now = ((Number) event.get("now")).doubleValue();
        if (event.get("reseed") instanceof Number seed) {
            random.setSeed(seed.longValue());
        }
        handle(event);
        while (!deferred.isEmpty()) {
            deferred.remove().run();
        }
        var answer = actions.append("{\"type\":\"done\"}\n").toString();
        actions.setLength(0);
        return answer;
    }

    void handle(Map<?, ?> event) {
        switch ((String) event.get("type")) {
            case "init" -> onBegin();
            case "message" -> {
                var method = event.get("method");
                if (!methods.containsKey(method)) {
                    throw new IllegalStateException("the server has no handler for the RPC `"
                            + method + "`. Register a handler with `serve` in `onBegin`");
                }
                methods.get(method).run(this, event, event.get("args"));
            }
            case "call" -> {
                if (callHandler == null) {
                    throw new IllegalStateException("the server has no handler for the test's "
                            + "calls. Register a handler with `receiveCalls` in `onBegin`");
                }
                // A call of the key/value service has its fields in the event itself.
                callHandler.run(this, event, event.containsKey("call") ? event.get("call") : event);
            }
            case "reply" -> calls.remove(event.get("id")).end(event.get("result"));
            case "timer" -> timers.remove(event.get("name")).run();
            default -> throw new IllegalArgumentException("the event `" + event.get("type")
                    + "` needs a Raft. Derive your class from `Server`. "
                    + "If this is not a Raft lab, check `implements` in node.toml");
        }
    }

    /** Runs a task when the handler of this event has returned. */
    final void defer(Runnable task) {
        deferred.add(task);
    }

    final void reply(Object id, Object result) {
        act("reply", "id", id, "result", result);
    }

    /** Adds an action. Its fields follow: name, value, name, value … */
    final void act(String type, Object... fields) {
        actions.append("{\"type\":\"").append(type).append('"');
        for (int i = 0; i < fields.length; i += 2) {
            actions.append(",\"").append((String) fields[i]).append("\":");
            Json.write(fields[i + 1], actions);
        }
        actions.append("}\n");
    }
}
