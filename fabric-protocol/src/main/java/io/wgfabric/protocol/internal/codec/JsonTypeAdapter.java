package io.wgfabric.protocol.internal.codec;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.protocol.internal.codec.JsonRecordCodec.StringFormat;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;

/** Reads and writes values of one Java type as JSON. */
abstract class JsonTypeAdapter {
    /** The cached JSON adapter for each Java type. A null value marks an unsupported type. */
    private static final Map<Type, @Nullable JsonTypeAdapter> CACHE = new HashMap<>();

    /** Reads one JSON value, advancing the parser from the value's first token to its last. */
    abstract Object read(JsonParser in);

    abstract void write(JsonGenerator out, Object value);

    /** Returns the adapter for a type, or null if the type or one of its components is unsupported. */
    static synchronized @Nullable JsonTypeAdapter of(Type type) {
        if (!CACHE.containsKey(type)) {
            // The placeholder makes recursive types unsupported.
            CACHE.put(type, null);
            CACHE.put(type, create(type));
        }
        return CACHE.get(type);
    }

    private static @Nullable JsonTypeAdapter create(Type type) {
        if (type instanceof ParameterizedType generic) {
            JsonTypeAdapter element = of(generic.getActualTypeArguments()[0]);
            boolean isList = generic.getRawType() == List.class;
            return element != null && (isList || generic.getRawType() == SortedSet.class)
                    ? new CollectionAdapter(element, !isList, null)
                    : null;
        }
        if (!(type instanceof Class<?> rawType)) {
            return null;
        }
        if (rawType.isArray()) {
            JsonTypeAdapter element = rawType.getComponentType().isPrimitive() ? null : of(rawType.getComponentType());
            return element == null ? null : new CollectionAdapter(element, false, rawType.getComponentType());
        }
        for (StringFormat<?> format : JsonRecordCodec.STRING_FORMATS) {
            if (format.type() == rawType) {
                return new StringAdapter<>(format);
            }
        }
        return rawType.isEnum()
                ? new EnumAdapter(rawType.getEnumConstants())
                : rawType.isRecord() ? forRecord(rawType) : forScalar(rawType);
    }

    private static @Nullable JsonTypeAdapter forScalar(Class<?> type) {
        if (type == String.class) {
            return new StringAdapter<>(new StringFormat<>(String.class, text -> text));
        } else if (type == Instant.class) {
            return new StringAdapter<>(new StringFormat<>(Instant.class, Instant::parse));
        } else if (type == Duration.class) {
            return new StringAdapter<>(new StringFormat<>(Duration.class, Duration::parse));
        } else if (type == boolean.class || type == Boolean.class) {
            return new BooleanAdapter();
        } else if (type == int.class || type == Integer.class) {
            return new IntegerAdapter(true);
        } else if (type == long.class || type == Long.class) {
            return new IntegerAdapter(false);
        }
        return null;
    }

    /**
     * Returns the JSON adapter for a record class. Null for a polymorphic record such as a command, which needs a type
     * tag.
     */
    private static @Nullable JsonTypeAdapter forRecord(Class<?> type) {
        if (type == Revision.class) {
            return new ConvertingAdapter<>(Revision.class, Long.class, Revision::number, Revision::new);
        }
        if (type == Message.class) {
            return new MessageAdapter();
        }
        for (Class<?> supertype : type.getInterfaces()) {
            if (supertype != Comparable.class) {
                return null;
            }
        }
        RecordComponent[] components = type.getRecordComponents();
        JsonTypeAdapter[] adapters = new JsonTypeAdapter[components.length];
        for (int i = 0; i < components.length; i++) {
            JsonTypeAdapter adapter = of(components[i].getGenericType());
            if (adapter == null) {
                return null;
            }
            adapters[i] = adapter;
        }
        return new RecordAdapter(type, components, adapters);
    }

    private static void require(JsonParser in, boolean condition, String expectation) {
        if (!condition) {
            throw new StreamReadException(in, expectation + ", but got " + in.currentToken());
        }
    }

    private static final class BooleanAdapter extends JsonTypeAdapter {
        @Override
        Object read(JsonParser in) {
            boolean value = in.currentToken() == JsonToken.VALUE_TRUE;
            require(in, value || in.currentToken() == JsonToken.VALUE_FALSE, "expected true or false");
            return value;
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeBoolean((Boolean) value);
        }
    }

    private static final class IntegerAdapter extends JsonTypeAdapter {
        private final boolean isInt;

        IntegerAdapter(boolean isInt) {
            this.isInt = isInt;
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.VALUE_NUMBER_INT, "expected an integer");
            if (isInt) {
                return in.getIntValue();
            }
            return in.getLongValue();
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeNumber(((Number) value).longValue());
        }
    }

    /** Serializes a value by converting it to another type. */
    private static final class ConvertingAdapter<T, W> extends JsonTypeAdapter {
        private final JsonTypeAdapter delegate;
        private final Function<Object, W> toSerialized;
        private final Function<Object, T> fromSerialized;

        ConvertingAdapter(
                Class<T> type, Class<W> serializedType, Function<T, W> toSerialized, Function<W, T> fromSerialized) {
            delegate = Objects.requireNonNull(of(serializedType));
            this.toSerialized = toSerialized.compose(type::cast);
            this.fromSerialized = fromSerialized.compose(serializedType::cast);
        }

        @Override
        Object read(JsonParser in) {
            return create(in, () -> fromSerialized.apply(delegate.read(in)));
        }

        @Override
        void write(JsonGenerator out, Object value) {
            delegate.write(out, toSerialized.apply(value));
        }
    }

    /** Calls a factory to create a deserialized value. Validation failures become JSON parse errors. */
    private static Object create(JsonParser in, Supplier<Object> factory) {
        try {
            return factory.get();
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new StreamReadException(in, String.valueOf(e.getMessage()), e);
        }
    }

    private static final class StringAdapter<T> extends JsonTypeAdapter {
        private final StringFormat<T> format;

        StringAdapter(StringFormat<T> format) {
            this.format = format;
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.VALUE_STRING, "expected a string");
            return create(in, () -> format.parse().apply(in.getString()));
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeString(format.format().apply(format.type().cast(value)));
        }
    }

    /** Serializes a message as an array of its code and arguments. The parser limits the depth of the nesting. */
    static final class MessageAdapter extends JsonTypeAdapter {
        @Override
        Message read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.START_ARRAY, "expected a message");
            require(in, in.nextToken() == JsonToken.VALUE_STRING, "expected a message code");
            String code = in.getString();
            List<Object> arguments = new ArrayList<>();
            while (in.nextToken() != JsonToken.END_ARRAY) {
                arguments.add(in.currentToken() == JsonToken.VALUE_STRING ? in.getString() : read(in));
            }
            return new Message(code, arguments);
        }

        @Override
        void write(JsonGenerator out, Object value) {
            Message message = (Message) value;
            out.writeStartArray();
            out.writeString(message.code());
            for (Object argument : message.arguments()) {
                if (argument instanceof String text) {
                    out.writeString(text);
                } else {
                    write(out, argument);
                }
            }
            out.writeEndArray();
        }
    }

    private static final class EnumAdapter extends JsonTypeAdapter {
        private final Object[] constants;
        private final List<String> texts;

        EnumAdapter(Object[] constants) {
            this.constants = constants;
            texts = Arrays.stream(constants)
                    .map(constant -> constant instanceof TextEnum named ? named.text() : constant.toString())
                    .toList();
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.VALUE_STRING, "expected a string");
            int index = texts.indexOf(in.getString());
            if (index < 0) {
                throw new StreamReadException(in, "unknown enum constant " + in.getString());
            }
            return constants[index];
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeString(texts.get(Arrays.asList(constants).indexOf(value)));
        }
    }

    private static final class CollectionAdapter extends JsonTypeAdapter {
        private final JsonTypeAdapter element;
        private final boolean isSortedSet;
        private final @Nullable Class<?> arrayComponentType;

        CollectionAdapter(JsonTypeAdapter element, boolean isSortedSet, @Nullable Class<?> arrayComponentType) {
            this.element = element;
            this.isSortedSet = isSortedSet;
            this.arrayComponentType = arrayComponentType;
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.START_ARRAY, "expected an array");
            Collection<Object> values = isSortedSet ? new TreeSet<>() : new ArrayList<>();
            while (in.nextToken() != JsonToken.END_ARRAY) {
                values.add(element.read(in));
            }
            return arrayComponentType == null
                    ? values
                    : values.toArray((Object[]) Array.newInstance(arrayComponentType, 0));
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeStartArray();
            for (Object item : value instanceof Object[] array ? List.of(array) : (Collection<?>) value) {
                element.write(out, item);
            }
            out.writeEndArray();
        }
    }

    /** Serializes a record as a JSON object, with components in declaration order and nulls omitted. */
    private static final class RecordAdapter extends JsonTypeAdapter {
        private final RecordComponent[] components;
        private final JsonTypeAdapter[] adapters;
        private final Field[] fields;
        private final Map<String, Integer> indexByName = new HashMap<>();
        private final Constructor<?> constructor;

        RecordAdapter(Class<?> type, RecordComponent[] components, JsonTypeAdapter[] adapters) {
            this.components = components;
            this.adapters = adapters;
            fields = new Field[components.length];
            Class<?>[] types = new Class<?>[components.length];
            try {
                for (int i = 0; i < components.length; i++) {
                    types[i] = components[i].getType();
                    indexByName.put(components[i].getName(), i);
                    fields[i] = type.getDeclaredField(components[i].getName());
                    fields[i].setAccessible(true);
                }
                constructor = type.getDeclaredConstructor(types);
                constructor.setAccessible(true);
            } catch (NoSuchFieldException | NoSuchMethodException e) {
                throw new IllegalStateException(
                        "cannot find a field or the canonical constructor of record " + type.getName(), e);
            }
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.START_OBJECT, "expected an object");
            @Nullable Object[] values = new @Nullable Object[components.length];
            boolean[] seen = new boolean[components.length];
            for (String name = in.nextName(); name != null; name = in.nextName()) {
                Integer index = indexByName.get(name);
                if (index == null && in instanceof JsonRecordCodec.LenientParser) {
                    in.nextToken();
                    in.skipChildren();
                    continue;
                }
                if (index == null || seen[index]) {
                    throw new StreamReadException(in, "unknown or duplicate field '" + name + "'");
                }
                seen[index] = true;
                if (in.nextToken() != JsonToken.VALUE_NULL) {
                    values[index] = adapters[index].read(in);
                }
            }
            require(in, in.currentToken() == JsonToken.END_OBJECT, "expected a closing '}' for the JSON object");
            for (int i = 0; i < components.length; i++) {
                boolean optional = !components[i].getType().isPrimitive();
                require(in, values[i] != null || optional, "expected '" + components[i].getName() + "'");
            }
            try {
                return constructor.newInstance(values);
            } catch (InvocationTargetException e) {
                throw new StreamReadException(in, String.valueOf(e.getCause()), e.getCause());
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot instantiate record", e);
            }
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeStartObject();
            for (int i = 0; i < components.length; i++) {
                Object component = componentValue(value, i);
                if (component != null) {
                    out.writeName(components[i].getName());
                    adapters[i].write(out, component);
                }
            }
            out.writeEndObject();
        }

        private @Nullable Object componentValue(Object value, int index) {
            try {
                return fields[index].get(value);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("cannot access record field " + fields[index], e);
            }
        }
    }
}
