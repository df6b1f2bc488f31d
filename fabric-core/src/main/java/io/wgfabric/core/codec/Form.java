package io.wgfabric.core.codec;

import io.wgfabric.api.Node;
import io.wgfabric.api.Revision;
import io.wgfabric.core.codec.Records.Text;
import io.wgfabric.core.wire.WrittenNode;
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
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;

/** The form of the values of one type in JSON. */
abstract class Form {
    /** The forms of the types that are known, and null for those that are not. */
    private static final Map<Type, @Nullable Form> FORMS = new HashMap<>();

    /**
     * @param in a parser at the first token of the value; afterwards at its last
     * @throws JacksonException if it is no value of this type
     */
    abstract Object read(JsonParser in);

    abstract void write(JsonGenerator out, Object value);

    /** Returns the form of a type; null if it, or a part of it, is not known here. */
    static synchronized @Nullable Form of(Type type) {
        if (!FORMS.containsKey(type)) {
            // A type that is a part of itself is not known.
            FORMS.put(type, null);
            FORMS.put(type, make(type));
        }
        return FORMS.get(type);
    }

    private static @Nullable Form make(Type type) {
        if (type instanceof ParameterizedType generic) {
            Form element = of(generic.getActualTypeArguments()[0]);
            boolean list = generic.getRawType() == List.class;
            return element != null && (list || generic.getRawType() == SortedSet.class)
                    ? new Many(element, list ? null : TreeSet::new, null)
                    : null;
        }
        if (!(type instanceof Class<?> plain)) {
            return null;
        }
        if (plain.isArray()) {
            Form element = plain.getComponentType().isPrimitive() ? null : of(plain.getComponentType());
            return element == null ? null : new Many(element, null, plain.getComponentType());
        }
        for (Text<?> text : Records.TEXTS) {
            if (text.type() == plain) {
                return new Written<>(text);
            }
        }
        return plain.isEnum() ? new OneOf(plain.getEnumConstants()) : plain.isRecord() ? record(plain) : scalar(plain);
    }

    private static @Nullable Form scalar(Class<?> type) {
        if (type == String.class) {
            return new Written<>(new Text<>(String.class, text -> text));
        } else if (type == Instant.class) {
            return new Written<>(new Text<>(Instant.class, Instant::parse));
        } else if (type == Duration.class) {
            return new Written<>(new Text<>(Duration.class, Duration::parse));
        } else if (type == boolean.class || type == Boolean.class) {
            return new Truth();
        } else if (type == int.class || type == Integer.class) {
            return new Whole(true);
        } else if (type == long.class || type == Long.class) {
            return new Whole(false);
        }
        return null;
    }

    /** Returns the form of a record; null for one of a kind, such as a command, since that is written with its kind. */
    private static @Nullable Form record(Class<?> type) {
        if (type == Revision.class) {
            return new Converted<>(Revision.class, Long.class, Revision::number, Revision::new);
        }
        if (type == Node.class) {
            return new Converted<>(Node.class, WrittenNode.class, WrittenNode::of, WrittenNode::toNode);
        }
        for (Class<?> kind : type.getInterfaces()) {
            if (kind != Comparable.class) {
                return null;
            }
        }
        RecordComponent[] parts = type.getRecordComponents();
        Form[] forms = new Form[parts.length];
        for (int i = 0; i < parts.length; i++) {
            Form form = of(parts[i].getGenericType());
            if (form == null) {
                return null;
            }
            forms[i] = form;
        }
        return new Parts(type, parts, forms);
    }

    private static void require(JsonParser in, boolean asExpected, String expected) {
        if (!asExpected) {
            throw new StreamReadException(in, "expected " + expected + ", not " + in.currentToken());
        }
    }

    private static final class Truth extends Form {
        @Override
        Object read(JsonParser in) {
            boolean yes = in.currentToken() == JsonToken.VALUE_TRUE;
            require(in, yes || in.currentToken() == JsonToken.VALUE_FALSE, "true or false");
            return yes;
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeBoolean((Boolean) value);
        }
    }

    private static final class Whole extends Form {
        private final boolean isShort;

        Whole(boolean isShort) {
            this.isShort = isShort;
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.VALUE_NUMBER_INT, "a whole number");
            if (isShort) {
                return in.getIntValue();
            }
            return in.getLongValue();
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeNumber(((Number) value).longValue());
        }
    }

    /** The form of a value that is written as another one. */
    private static final class Converted<T, W> extends Form {
        private final Form form;
        private final Function<Object, W> there;
        private final Function<Object, T> back;

        Converted(Class<T> type, Class<W> written, Function<T, W> there, Function<W, T> back) {
            form = Objects.requireNonNull(of(written));
            this.there = there.compose(type::cast);
            this.back = back.compose(written::cast);
        }

        @Override
        Object read(JsonParser in) {
            return make(in, () -> back.apply(form.read(in)));
        }

        @Override
        void write(JsonGenerator out, Object value) {
            form.write(out, there.apply(value));
        }
    }

    private interface Maker {
        Object make();
    }

    /** Makes a value; JSON that the value refuses is an error of the JSON. */
    private static Object make(JsonParser in, Maker maker) {
        try {
            return maker.make();
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new StreamReadException(in, String.valueOf(e.getMessage()), e);
        }
    }

    private static final class Written<T> extends Form {
        private final Text<T> text;

        Written(Text<T> text) {
            this.text = text;
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.VALUE_STRING, "a text");
            return make(in, () -> text.parse().apply(in.getString()));
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeString(text.format().apply(text.type().cast(value)));
        }
    }

    private static final class OneOf extends Form {
        private final Object[] constants;

        OneOf(Object[] constants) {
            this.constants = constants;
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.VALUE_STRING, "a text");
            for (Object constant : constants) {
                if (constant.toString().equals(in.getString())) {
                    return constant;
                }
            }
            throw new StreamReadException(in, "there is no " + in.getString());
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeString(value.toString());
        }
    }

    private interface Collector {
        Collection<Object> begin();
    }

    /** The form of a list, a sorted set or an array. */
    private static final class Many extends Form {
        private final Form element;
        private final @Nullable Collector collector;
        private final @Nullable Class<?> ofArray;

        /**
         * @param collector makes the collection if it is neither a list nor an array
         * @param ofArray the type of the elements of an array
         */
        Many(Form element, @Nullable Collector collector, @Nullable Class<?> ofArray) {
            this.element = element;
            this.collector = collector;
            this.ofArray = ofArray;
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.START_ARRAY, "a list");
            Collection<Object> values = collector == null ? new ArrayList<>() : collector.begin();
            while (in.nextToken() != JsonToken.END_ARRAY) {
                values.add(element.read(in));
            }
            return ofArray == null ? values : values.toArray((Object[]) Array.newInstance(ofArray, 0));
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeStartArray();
            for (Object each : value instanceof Object[] array ? List.of(array) : (Collection<?>) value) {
                element.write(out, each);
            }
            out.writeEndArray();
        }
    }

    /** The form of a record: its parts in their order, without those that are null. */
    private static final class Parts extends Form {
        private final RecordComponent[] parts;
        private final Form[] forms;
        private final Field[] fields;
        private final Map<String, Integer> places = new HashMap<>();
        private final Constructor<?> constructor;

        Parts(Class<?> type, RecordComponent[] parts, Form[] forms) {
            this.parts = parts;
            this.forms = forms;
            fields = new Field[parts.length];
            Class<?>[] types = new Class<?>[parts.length];
            try {
                for (int i = 0; i < parts.length; i++) {
                    types[i] = parts[i].getType();
                    places.put(parts[i].getName(), i);
                    fields[i] = type.getDeclaredField(parts[i].getName());
                    fields[i].setAccessible(true);
                }
                constructor = type.getDeclaredConstructor(types);
                constructor.setAccessible(true);
            } catch (NoSuchFieldException | NoSuchMethodException e) {
                throw new IllegalStateException("every record has these", e);
            }
        }

        @Override
        Object read(JsonParser in) {
            require(in, in.currentToken() == JsonToken.START_OBJECT, "an object");
            @Nullable Object[] values = new @Nullable Object[parts.length];
            boolean[] seen = new boolean[parts.length];
            for (String name = in.nextName(); name != null; name = in.nextName()) {
                Integer place = places.get(name);
                if (place == null && in instanceof Records.Lenient) {
                    in.nextToken();
                    in.skipChildren();
                    continue;
                }
                if (place == null || seen[place]) {
                    throw new StreamReadException(in, "unknown, or there twice: '" + name + "'");
                }
                seen[place] = true;
                if (in.nextToken() != JsonToken.VALUE_NULL) {
                    values[place] = forms[place].read(in);
                }
            }
            require(in, in.currentToken() == JsonToken.END_OBJECT, "the end of an object");
            for (int i = 0; i < parts.length; i++) {
                require(in, values[i] != null || !parts[i].getType().isPrimitive(), "'" + parts[i].getName() + "'");
            }
            try {
                return constructor.newInstance(values);
            } catch (InvocationTargetException e) {
                throw new StreamReadException(in, String.valueOf(e.getCause()), e.getCause());
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("a record can be made", e);
            }
        }

        @Override
        void write(JsonGenerator out, Object value) {
            out.writeStartObject();
            for (int i = 0; i < parts.length; i++) {
                Object part = part(value, i);
                if (part != null) {
                    out.writeName(parts[i].getName());
                    forms[i].write(out, part);
                }
            }
            out.writeEndObject();
        }

        private @Nullable Object part(Object value, int place) {
            try {
                return fields[place].get(value);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("the fields of a record can be read", e);
            }
        }
    }
}
