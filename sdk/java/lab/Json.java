package lab;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads and writes JSON, for example for a command or a snapshot, which are strings. */
public final class Json {
    /** The most values inside each other. The grader reads a few more. */
    private static final int DEEPEST = 100;
    private static final String DIGITS = "0123456789";

    private final String text;
    private int at;

    private Json(String text) {
        this.text = text;
    }

    /** A value as JSON. {@link Node} says which values have that. */
    public static String encode(Object value) {
        var text = new StringBuilder();
        write(value, text);
        return text.toString();
    }

    /** The value of this class that a text in JSON stands for. */
    public static <T> T decode(String text, Class<T> type) {
        return Shape.as(type, read(text), "a text");
    }

    /**
     * The value that a text stands for: null or a {@link Boolean}, {@link String}, {@link List},
     * {@link Map}, {@link Long} or {@link Double}; for a whole number beyond these, a {@link
     * BigInteger}.
     */
    static Object read(String text) {
        var json = new Json(text);
        var value = json.value(0);
        json.skipSpace();
        if (json.at < text.length()) {
            throw json.wrong("nothing more");
        }
        return value;
    }

    private Object value(int depth) {
        if (depth > DEEPEST) {
            throw wrong("at most " + DEEPEST + " values inside each other");
        }
        skipSpace();
        return switch (at < text.length() ? text.charAt(at) : ' ') {
            case '{' -> map(depth);
            case '[' -> list(depth);
            case '"' -> string();
            case 't' -> word("true", true);
            case 'f' -> word("false", false);
            case 'n' -> word("null", null);
            default -> number();
        };
    }

    private Map<String, Object> map(int depth) {
        var map = new HashMap<String, Object>();
        expect("{");
        if (!skip("}")) {
            do {
                var name = string();
                expect(":");
                map.put(name, value(depth + 1));
            } while (skip(","));
            expect("}");
        }
        return map;
    }

    private List<Object> list(int depth) {
        var list = new ArrayList<>();
        expect("[");
        if (!skip("]")) {
            do {
                list.add(value(depth + 1));
            } while (skip(","));
            expect("]");
        }
        return list;
    }

    private String string() {
        expect("\"");
        var string = new StringBuilder();
        for (char c = character(); c != '"'; c = character()) {
            string.append(c == '\\' ? escaped() : c);
        }
        return string.toString();
    }

    private char escaped() {
        char c = character();
        return switch (c) {
            case '"', '\\', '/' -> c;
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'u' -> (char) (hex() << 12 | hex() << 8 | hex() << 4 | hex());
            default -> throw wrong("an escape before this");
        };
    }

    private int hex() {
        int digit = Character.digit(character(), 16);
        if (digit < 0) {
            throw wrong("four hexadecimal digits");
        }
        return digit;
    }

    /** The next character of a string. */
    private char character() {
        if (at == text.length() || text.charAt(at) < ' ') {
            throw wrong("the rest of a string");
        }
        return text.charAt(at++);
    }

    private Object word(String word, Object value) {
        if (!text.startsWith(word, at)) {
            throw wrong(word);
        }
        at += word.length();
        return value;
    }

    private Number number() {
        int start = at;
        take("-");
        if (!take("0")) {
            digits();
        }
        int whole = at;
        if (take(".")) {
            digits();
        }
        if (take("eE")) {
            take("+-");
            digits();
        }
        var number = text.substring(start, at);
        if (at > whole) {
            return Double.valueOf(number);
        }
        try {
            return Long.valueOf(number);
        } catch (NumberFormatException tooLarge) {
            return new BigInteger(number);
        }
    }

    private void digits() {
        if (!take(DIGITS)) {
            throw wrong("a value");
        }
        while (take(DIGITS)) {}
    }

    private void skipSpace() {
        while (take(" \t\r\n")) {}
    }

    /** Whether the next character is one of these, which is then read. */
    private boolean take(String characters) {
        boolean isThere = at < text.length() && characters.indexOf(text.charAt(at)) >= 0;
        at += isThere ? 1 : 0;
        return isThere;
    }

    /** The same after any space. */
    private boolean skip(String characters) {
        skipSpace();
        return take(characters);
    }

    private void expect(String character) {
        if (!skip(character)) {
            throw wrong(character);
        }
    }

    private IllegalArgumentException wrong(String expected) {
        return new IllegalArgumentException(
                "expected " + expected + " at character " + (at + 1) + " of " + text);
    }

    /** Appends a value: a record, an enum, or one that {@link #read} returns. */
    static void write(Object value, StringBuilder to) {
        write(value, to, 0);
    }

    private static void write(Object value, StringBuilder to, int depth) {
        if (depth > DEEPEST) {
            throw new IllegalArgumentException(
                    "over " + DEEPEST + " values inside each other: does a list contain itself?");
        }
        if (value instanceof String string) {
            quote(string, to);
        } else if (value instanceof Enum<?> constant) {
            quote(constant.name(), to);
        } else if (value instanceof Variant variant) {
            write(variant.plain(), to, depth + 1);
        } else if (value instanceof Map<?, ?> map) {
            // The order of some maps differs from one process to the next.
            var sorted = new TreeMap<String, Object>();
            map.forEach((key, element) -> sorted.put(String.valueOf(key), element));
            char before = '{';
            for (var entry : sorted.entrySet()) {
                quote(entry.getKey(), to.append(before));
                write(entry.getValue(), to.append(':'), depth + 1);
                before = ',';
            }
            to.append(before == '{' ? "{}" : "}");
        } else if (value instanceof Record record) {
            char before = '{';
            for (var field : Shape.of(record.getClass()).fields()) {
                quote(field.name(), to.append(before));
                write(field.of(record), to.append(':'), depth + 1);
                before = ',';
            }
            to.append(before == '{' ? "{}" : "}");
        } else if (value instanceof List<?> list) {
            char before = '[';
            for (var element : list) {
                write(element, to.append(before), depth + 1);
                before = ',';
            }
            to.append(before == '[' ? "[]" : "]");
        } else if (value == null || value instanceof Boolean || isFinite(value)) {
            to.append(value);
        } else {
            throw new IllegalArgumentException("cannot write " + value + ", a "
                    + value.getClass().getName()
                    + "; use a record, a list, a map, a string or a number");
        }
    }

    private static boolean isFinite(Object value) {
        return value instanceof Number number && Double.isFinite(number.doubleValue());
    }

    private static void quote(String string, StringBuilder to) {
        to.append('"');
        for (int i = 0; i < string.length(); i++) {
            char c = string.charAt(i);
            if (c == '"' || c == '\\') {
                to.append('\\').append(c);
            } else if (c < ' ') {
                to.append(c < 16 ? "\\u000" : "\\u00").append(Integer.toHexString(c));
            } else {
                to.append(c);
            }
        }
        to.append('"');
    }
}
