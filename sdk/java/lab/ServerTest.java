package lab;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/** Tests of this package: {@code javac -encoding UTF-8 lab/*.java && java lab.ServerTest}. */
final class ServerTest {
    private static final String BEGIN =
            "{'now':0,'type':'init','me':0,'servers':3,'seed':7,'saved':{'term':4},"
                    + "'kind':'count','init':{'left_side':9,'right_side':null}}";

    record Pair(int leftSide, Integer rightSide) {}

    record Pairs(List<Pair> pairs, double rate, Object command) {}

    enum Colour { Red, Green }

    record Table(Map<Integer, Colour> colours, Map<String, BigInteger> sums) {}

    /** A server that does something when it begins. */
    private static final class Told extends Server {
        private final Consumer<Server> begin;

        Told(Consumer<Server> begin) {
            this.begin = begin;
        }

        @Override
        protected void onBegin() {
            begin.accept(this);
        }

        @Override
        protected Started onStart(Object command) {
            return command.equals("x") ? new Started(3, 1) : null;
        }

        @Override
        protected State onState() {
            return new State(2, true);
        }
    }

    public static void main(String[] args) {
        jsonIsReadAndWritten();
        whatIsNoJsonIsRefused();
        recordsAreObjects();
        eventsHaveHandlers();
        callsHaveAnswersAndEvents();
        oneWayMessagesHaveASenderAndNoReply();
        timersRunOut();
        mistakesAreNamed();
        System.out.println("all tests passed");
    }

    private static void jsonIsReadAndWritten() {
        for (var text : List.of(
                "null", "[]", "[true,false,[0,-1]]", "''", "'a\\\\b\\u000a\\u001f/ü😀'",
                "9223372036854775807", "18446744073709551615", "1.5", "-0.25", "1.0E-10")) {
            expect(Json.encode(read(text)), json(text));
        }
        expect(Json.encode("\""), "\"\\\"\"");
        for (var text : List.of("-0.0", "0.3", "730.277", "9999999.9999999", "730.2769999999999")) {
            expect(read(text), Double.valueOf(text));
        }
        expect(read(" [ 1 , 2.5e1 ] "), List.of(1L, 25.0));
        expect(read("'\\b\\f\\n\\r\\t\\/\\\"\\u20aC'"), "\b\f\n\r\t/\"€");
    }

    private static void whatIsNoJsonIsRefused() {
        for (var text : List.of(
                "", " ", "[1", "[1,]", "{'a'}", "{a:1}", "nul", "01", "1.", "+1", "-", "1e", "'a",
                "'\n'", "'\\x'", "'\\u12g4'", "1 2", "[".repeat(100_000))) {
            fails("expected ", () -> read(text));
        }
        fails("at character 4 of [1,]", () -> read("[1,]"));
        fails("cannot write the value NaN", () -> Json.encode(Double.NaN));
        fails("cannot write the value [1] of type `java.util", () -> Json.encode(Set.of(1)));
        var endless = new ArrayList<>();
        endless.add(endless);
        fails("a list or a map contains itself", () -> Json.encode(endless));
    }

    private static void recordsAreObjects() {
        var pairs = new Pairs(List.of(new Pair(1, null), new Pair(2, 3)), 0.5, "x");
        var text = "{'pairs':[{'left_side':1,'right_side':null},{'left_side':2,'right_side':3}],"
                + "'rate':0.5,'command':'x'}";
        expect(Json.encode(pairs), json(text));
        expect(Shape.convert(read(text), Pairs.class, "a test"), pairs);
        var table = new Table(Map.of(2, Colour.Red, 1, Colour.Green), Map.of("a", BigInteger.TEN));
        text = json("{'colours':{'1':'Green','2':'Red'},'sums':{'a':10}}");
        expect(Json.encode(table), text);
        expect(Json.decode(text, Table.class), table);
    }

    private static void eventsHaveHandlers() {
        var server = new Told(it -> {
            it.save("loaded", it.load("term", int.class).get() + it.servers());
            it.save("none", it.load("other", Pair.class).orElse(null));
            it.serve("Lab.Swap", Pair.class, pair -> new Pair(pair.rightSide(), pair.leftSide()));
            it.send(1, "Lab.Add", new Pair(1, 2), Long.class, sum -> it.apply(1, sum));
            it.send(2, "Lab.Add", List.of(), Long.class, sum -> it.apply(2, sum == null));
        });
        tell(server, BEGIN,
                "{'type':'save','key':'loaded','value':7}",
                "{'type':'save','key':'none','value':null}",
                "{'type':'serve','method':'Lab.Swap'}",
                "{'type':'send','id':0,'to':1,'method':'Lab.Add',"
                        + "'args':{'left_side':1,'right_side':2}}",
                "{'type':'send','id':1,'to':2,'method':'Lab.Add','args':[]}");
        tell(server, "{'now':1.5,'type':'message','id':7,'method':'Lab.Swap',"
                        + "'args':{'left_side':1,'right_side':2}}",
                "{'type':'reply','id':7,'result':{'left_side':2,'right_side':1}}");
        expect(server.now(), 1.5);
        tell(server, "{'now':2,'type':'reply','id':1,'result':null}",
                "{'type':'apply','index':2,'command':true}");
        tell(server, "{'now':2,'type':'reply','id':0,'result':3}",
                "{'type':'apply','index':1,'command':3}");
        tell(server, "{'now':2,'type':'start','id':8,'command':'x'}",
                "{'type':'reply','id':8,'result':{'index':3,'term':1}}");
        tell(server, "{'now':2,'type':'start','id':9,'command':5}",
                "{'type':'reply','id':9,'result':null}");
        tell(server, "{'now':2,'type':'state','id':10}",
                "{'type':'reply','id':10,'result':{'term':2,'leader':true}}");
    }

    private static void callsHaveAnswersAndEvents() {
        var server = new Told(it -> it.receiveCalls(Variant.class, call -> {
            if (call.args().name().equals("Limit")) {
                call.reply(new Variant(it.contract(), it.init(Pair.class).leftSide()));
            } else {
                it.emit(List.of(call.args().data(int.class), new Variant("Full", null)));
                it.setTimer("later", 1, () -> call.reply(null));
            }
        }));
        tell(server, BEGIN);
        tell(server, "{'now':1,'type':'call','id':0,'call':{'Add':5}}",
                "{'type':'emit','event':[5,'Full']}",
                "{'type':'timer','name':'later','after':1.0}");
        tell(server, "{'now':1,'type':'call','id':1,'call':'Limit'}",
                "{'type':'reply','id':1,'result':{'count':9}}");
        tell(server, "{'now':2,'type':'timer','name':'later'}",
                "{'type':'reply','id':0,'result':null}");
    }

    private static void oneWayMessagesHaveASenderAndNoReply() {
        var server = new Told(it -> it.receive("Lab.Hear", int.class, message -> {
            it.send(message.args(), "Lab.Hear", message.from());
            message.reply(true);
        }));
        tell(server, BEGIN, "{'type':'serve','method':'Lab.Hear'}");
        tell(server, "{'now':1,'type':'message','from':0,'method':'Lab.Hear','args':2}",
                "{'type':'send','to':2,'method':'Lab.Hear','args':0}");
        tell(server, "{'now':1,'type':'message','id':0,'from':null,'method':'Lab.Hear','args':1}",
                "{'type':'send','to':1,'method':'Lab.Hear','args':null}",
                "{'type':'reply','id':0,'result':true}");
    }

    private static void timersRunOut() {
        var server = new Told(it -> {
            it.setTimer("first", 50, () -> it.stopTimer("second"));
            it.setTimer("second", 60.5, () -> {});
            it.stopTimer("none");
        });
        tell(server, BEGIN,
                "{'type':'timer','name':'first','after':50.0}",
                "{'type':'timer','name':'second','after':60.5}");
        tell(server, "{'now':50,'type':'timer','name':'first'}",
                "{'type':'timer','name':'second'}");
    }

    private static void mistakesAreNamed() {
        fails("the server is not initialized yet", () -> new Told(it -> {}).me());
        fails("`Pair.rightSide`: the key `right_side` is missing from {left_side=1}",
                () -> Shape.convert(read("{'left_side':1}"), Pair.class, ""));
        fails("`Pair.leftSide`: expected a value of type `int`, but found null",
                () -> Shape.convert(read("{'left_side':null,'right_side':1}"), Pair.class, ""));
        fails("`term`: expected a value of type `java.lang.String`, but found 4",
                () -> tell(new Told(it -> it.load("term", String.class)), BEGIN));
        fails("no handler for the RPC `Lab.Add`", () -> tell(new Told(it -> {}),
                "{'now':0,'type':'message','id':0,'method':'Lab.Add','args':null}"));
    }

    /** JSON is easier to read here with the other quotation marks. */
    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static Object read(String text) {
        return Json.read(json(text));
    }

    /** The server answers the event by these actions. */
    private static void tell(Server server, String event, String... actions) {
        var expected = new StringBuilder();
        for (var action : actions) {
            expected.append(json(action)).append('\n');
        }
        var read = (Map<?, ?>) read(event);
        if (event.equals(BEGIN)) {
            server.knowing(read);
        }
        expect(server.answerTo(read), expected + json("{'type':'done'}\n"));
    }

    private static void expect(Object got, Object wanted) {
        if (!Objects.equals(got, wanted)) {
            throw new AssertionError("got\n" + got + "\nwanted\n" + wanted);
        }
    }

    private static void fails(String message, Runnable mistake) {
        try {
            mistake.run();
        } catch (RuntimeException error) {
            expect(error.getMessage().contains(message) ? message : error.getMessage(), message);
            return;
        }
        throw new AssertionError("expected an exception with the message: " + message);
    }
}
