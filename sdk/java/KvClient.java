import lab.Kv;
import lab.Node;
import lab.Request;

/** A client of the key/value service. It finds the leader, and tries until it has an answer. */
final class KvClient extends Node {
    /** It pauses so many milliseconds when it has asked all servers in vain. */
    private static final double PAUSE = 100;

    private int sequence;
    private int leader;

    @Override
    protected void onBegin() {
        receiveCalls(Kv.Call.class, call -> {
            sequence++;
            ask(call, servers());
        });
    }

    /** Asks one server after the other, and pauses when no tries are left. */
    private void ask(Request<Kv.Call> call, int tries) {
        if (tries == 0) {
            setTimer("pause", PAUSE, () -> ask(call, servers()));
            return;
        }
        var operation = new KvServer.Operation(me(), sequence, call.args());
        send(leader, KvServer.EXECUTE, operation, KvServer.Response.class, response -> {
            if (response != null && response.done()) {
                call.reply(response.value());
            } else {
                leader = (leader + 1) % servers();
                ask(call, tries - 1);
            }
        });
    }
}
