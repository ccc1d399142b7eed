package lab;

import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** How the records of a class look in JSON: the component {@code leaderId} is {@code leader_id}. */
record Shape(Constructor<?> constructor, List<Field> fields) {
    private static final Map<Class<?>, Shape> KNOWN = new HashMap<>();

    /** A component, its name in JSON, that name with quotation marks and a colon, and its type. */
    record Field(String name, String label, Type type, RecordComponent component) {
        Object of(Record record) {
            try {
                return component.getAccessor().invoke(record);
            } catch (ReflectiveOperationException error) {
                throw new IllegalStateException("cannot read the field `" + this + "`", error);
            }
        }

        @Override
        public String toString() {
            return component.getDeclaringRecord().getSimpleName() + "." + component.getName();
        }
    }

    static Shape of(Class<?> type) {
        var known = KNOWN.get(type);
        if (known == null) {
            known = find(type);
            KNOWN.put(type, known);
        }
        return known;
    }

    private static Shape find(Class<?> type) {
        var components = type.getRecordComponents();
        var types = new Class<?>[components.length];
        var fields = new ArrayList<Field>();
        for (var component : components) {
            component.getAccessor().setAccessible(true);
            types[fields.size()] = component.getType();
            var name = inSnakeCase(component.getName());
            var label = Json.encode(name).concat(":");
            fields.add(new Field(name, label, component.getGenericType(), component));
        }
        try {
            var constructor = type.getDeclaredConstructor(types);
            constructor.setAccessible(true);
            return new Shape(constructor, fields);
        } catch (NoSuchMethodException error) {
            throw new AssertionError("the record has no canonical constructor", error);
        }
    }

    private static String inSnakeCase(String name) {
        var changed = new StringBuilder();
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            changed.append(Character.isUpperCase(c) ? "_" : "").append(Character.toLowerCase(c));
        }
        return changed.toString();
    }

    /** {@link #convert} for a class. */
    @SuppressWarnings("unchecked")
    static <T> T as(Class<T> type, Object value, String what) {
        return (T) convert(value, type, what);
    }

    /** What was read from JSON, as a value of this type; {@code what} names it in errors. */
    static Object convert(Object value, Type type, Object what) {
        if (value == null && !(type instanceof Class<?> of && of.isPrimitive())) {
            return null;
        }
        if (value instanceof Long number && type == int.class && number == number.intValue()) {
            return number.intValue();
        }
        if (value instanceof Map<?, ?> map && type instanceof Class<?> of && of.isRecord()
                && of != Variant.class) {
            return of(of).make(map);
        }
        if (value instanceof Map<?, ?> map && type instanceof ParameterizedType of
                && of.getRawType() == Map.class) {
            var types = of.getActualTypeArguments();
            var entries = new TreeMap<>();
            map.forEach((key, element) -> entries.put(
                    convert(isNumber(types[0]) ? Json.read((String) key) : key, types[0], what),
                    convert(element, types[1], what)));
            return entries;
        }
        if (value instanceof List<?> list && type instanceof ParameterizedType of
                && of.getRawType() == List.class) {
            var elements = new ArrayList<>(list.size());
            for (var element : list) {
                elements.add(convert(element, of.getActualTypeArguments()[0], what));
            }
            return elements;
        }
        Object fitting = switch (type.getTypeName()) {
            case "java.lang.Object" -> value;
            case "java.lang.String" -> value instanceof String ? value : null;
            case "java.util.List" -> value instanceof List ? value : null;
            case "java.util.Map" -> value instanceof Map ? value : null;
            case "lab.Variant" -> Variant.of(value);
            case "java.math.BigInteger" -> value instanceof Long || value instanceof BigInteger
                    ? new BigInteger(value.toString()) : null;
            case "boolean", "java.lang.Boolean" -> value instanceof Boolean ? value : null;
            case "long", "java.lang.Long" -> value instanceof Long ? value : null;
            case "int", "java.lang.Integer" ->
                    value instanceof Long number && number == number.intValue()
                            ? (Object) number.intValue() : null;
            case "double", "java.lang.Double" ->
                    value instanceof Number number ? (Object) number.doubleValue() : null;
            default -> constant(type, value);
        };
        if (fitting == null) {
            throw new IllegalArgumentException(
                    "cannot decode the JSON for `" + what + "`: expected a value of type `"
                            + type.getTypeName() + "`, but found " + value);
        }
        return fitting;
    }

    private static boolean isNumber(Type type) {
        return type instanceof Class<?> of && Number.class.isAssignableFrom(of);
    }

    /** The constant of an enum that has this name; null if there is none. */
    private static Object constant(Type type, Object name) {
        if (type instanceof Class<?> of && of.isEnum()) {
            for (var constant : of.getEnumConstants()) {
                if (((Enum<?>) constant).name().equals(name)) {
                    return constant;
                }
            }
        }
        return null;
    }

    private Object make(Map<?, ?> values) {
        var arguments = new Object[fields.size()];
        for (int i = 0; i < arguments.length; i++) {
            var field = fields.get(i);
            var value = values.get(field.name);
            if (value == null && !values.containsKey(field.name)) {
                throw new IllegalArgumentException(
                        "cannot decode the JSON for `" + field + "`: the key `" + field.name
                                + "` is missing from " + values);
            }
            arguments[i] = convert(value, field.type, field);
        }
        try {
            return constructor.newInstance(arguments);
        } catch (ReflectiveOperationException error) {
            throw new IllegalArgumentException(
                    "the record's constructor failed for the values " + values, error);
        }
    }
}
