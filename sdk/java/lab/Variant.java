package lab;

import java.util.Collections;
import java.util.Map;

/**
 * One of several kinds of calls, answers or events. In JSON it is a name, as in {@code "Leads"}, or
 * a name with data, as in <code>{"Put":["x",1]}</code>.
 *
 * @param data null for a variant that is only a name
 */
public record Variant(String name, Object data) {
    /** The data of a variant that has arrived, as a value of this class. */
    public <T> T data(Class<T> type) {
        return Shape.as(type, data, name);
    }

    /** The variant that was read from JSON; null if the value is none. */
    static Variant of(Object value) {
        if (value instanceof Map<?, ?> map && map.size() == 1) {
            var only = map.entrySet().iterator().next();
            return new Variant((String) only.getKey(), only.getValue());
        }
        return value instanceof String name ? new Variant(name, null) : null;
    }

    /** The value that stands for it in JSON. */
    Object plain() {
        return data == null ? name : Collections.singletonMap(name, data);
    }
}
