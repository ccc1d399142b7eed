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
    /** A double holds each whole number of so many digits exactly. */
    private static final int EXACT = 15;

    private final String text;
    /**
     * The text and a zero, at which each loop ends. A server is too young for compiled code, and
     * reads an array much faster than a string.
     */
    private final char[] chars;
    private int at;

    private Json(String text) {
        this.text = text;
        chars = new char[text.length() + 1];
        text.getChars(0, text.length(), chars, 0);
    }

    /** A value as JSON. {@link Node} says which values have that. */
    public static String encode(Object value) {
        var text = new StringBuilder();
        write(value, text);
        return text.toString();
    }

    /** The value of this class that a text in JSON stands for. */
    public static <T> T decode(String text, Class<T> type) {
        return Shape.as(type, read(text), "Json.decode");
    }

    /**
     * The value that a text stands for: null or a {@link Boolean}, {@link String}, {@link List},
     * {@link Map}, {@link Long} or {@link Double}; for a whole number beyond these, a {@link
     * BigInteger}.
     */
    static Object read(String text) {
        var json = new Json(text);
        var value = json.value(0);
        json.next();
        if (json.at < text.length()) {
            throw json.wrong("the end of the text");
        }
        return value;
    }

    private Object value(int depth) {
        if (depth > DEEPEST) {
            throw wrong("at most " + DEEPEST + " levels of nesting");
        }
        return switch (next()) {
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
        expect('{');
        if (!skip('}')) {
            do {
                var name = string();
                expect(':');
                map.put(name, value(depth + 1));
            } while (skip(','));
            expect('}');
        }
        return map;
    }

    private List<Object> list(int depth) {
        var list = new ArrayList<>();
        expect('[');
        if (!skip(']')) {
            do {
                list.add(value(depth + 1));
            } while (skip(','));
            expect(']');
        }
        return list;
    }

    private String string() {
        expect('"');
        int start = at;
        at = endOfPlain(chars, at);
        var plain = text.substring(start, at);
        if (take('"')) {
            return plain;
        }
        var string = new StringBuilder(plain);
        for (char c = character(); c != '"'; c = character()) {
            string.append(c == '\\' ? escaped() : c);
        }
        return string.toString();
    }

    /** The first index from {@code at} on whose character cannot stand for itself in a string. */
    private static int endOfPlain(char[] chars, int at) {
        while (at < chars.length && chars[at] >= ' ' && chars[at] != '"' && chars[at] != '\\') {
            at++;
        }
        return at;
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
            default -> throw wrong("a valid escape sequence after the backslash");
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
        if (chars[at] < ' ') {
            throw wrong("a printable character or a closing quote");
        }
        return chars[at++];
    }

    private Object word(String word, Object value) {
        if (!text.startsWith(word, at)) {
            throw wrong("`" + word + "`");
        }
        at += word.length();
        return value;
    }

    private Number number() {
        int start = at;
        int sign = take('-') ? -1 : 1;
        long digits = take('0') ? 0 : digits(0);
        int whole = at;
        if (take('.')) {
            digits = digits(digits);
        }
        if (take('e') || take('E')) {
            if (!take('+')) {
                take('-');
            }
            digits(0);
        } else if (at - start <= EXACT) {
            double scale = 1;
            for (int place = whole + 1; place < at; place++) {
                scale *= 10;
            }
            // Both are exact, so their quotient is the nearest double.
            return at == whole ? (Number) (sign * digits) : (Number) (sign * (digits / scale));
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

    /** Reads one digit or more, and returns {@code number} with them at its end. */
    private long digits(long number) {
        int start = at;
        while (chars[at] >= '0' && chars[at] <= '9') {
            number = 10 * number + chars[at++] - '0';
        }
        if (at == start) {
            throw wrong("a value");
        }
        return number;
    }

    /** Reads any space, and returns the character that follows it. */
    private char next() {
        char c = chars[at];
        while (c <= ' ' && (c == ' ' || c == '\t' || c == '\r' || c == '\n')) {
            c = chars[++at];
        }
        return c;
    }

    /** Whether the next character is this one, which is then read. */
    private boolean take(char character) {
        boolean isThere = chars[at] == character;
        at += isThere ? 1 : 0;
        return isThere;
    }

    /** Like {@link #take}, after any space. */
    private boolean skip(char character) {
        return next() == character && take(character);
    }

    private void expect(char character) {
        if (!skip(character)) {
            throw wrong("`" + character + "`");
        }
    }

    private IllegalArgumentException wrong(String expected) {
        return new IllegalArgumentException(
                "invalid JSON: expected " + expected + " at character " + (at + 1) + " of " + text);
    }

    /** Appends a value: a record, an enum, or one that {@link #read} returns. */
    static void write(Object value, StringBuilder to) {
        write(value, to, 0);
    }

    private static void write(Object value, StringBuilder to, int depth) {
        if (depth > DEEPEST) {
            throw new IllegalArgumentException(
                    "cannot write a value with more than " + DEEPEST + " levels of nesting as "
                            + "JSON. Check whether a list or a map contains itself");
        }
        if (value instanceof String string) {
            quote(string, to);
        } else if (value instanceof Integer || value instanceof Long) {
            to.append(((Number) value).longValue());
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
                write(field.of(record), to.append(before).append(field.label()), depth + 1);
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
            throw new IllegalArgumentException("cannot write the value " + value + " of type `"
                    + value.getClass().getName()
                    + "` as JSON. Use a record, a list, a map, a string or a finite number");
        }
    }

    private static boolean isFinite(Object value) {
        return value instanceof Number number && Double.isFinite(number.doubleValue());
    }

    private static void quote(String string, StringBuilder to) {
        var chars = string.toCharArray();
        if (endOfPlain(chars, 0) == chars.length) {
            to.append('"').append(string).append('"');
            return;
        }
        to.append('"');
        for (char c : chars) {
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
