import lab.Kv;
import lab.Node;
import lab.Request;

/** A client to be written. Its number is {@code me()}, and it gets one call at a time. */
final class KvClient extends Node {
    @Override
    protected void onBegin() {
        receiveCalls(Kv.Call.class, this::call);
    }

    private void call(Request<Kv.Call> call) {
        // Number the calls; a retry keeps its number. `send` "Kv.Execute" to one server after the
        // other, until one has done it. Begin with the one that answered last, and wait 100 ms when
        // all were asked in vain. Then answer with `call.reply`: for a get the value, or "" for a
        // key that has none.
        todo("send the call to the servers");
    }
}
