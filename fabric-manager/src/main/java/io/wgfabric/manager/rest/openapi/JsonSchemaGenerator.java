package io.wgfabric.manager.rest.openapi;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.codec.NodeJsonFormat;
import io.wgfabric.core.wire.Page;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Generates JSON Schemas (draft 2020-12) for the records that {@link Json} reads and writes. Non-nullable components
 * are required, and types with a {@code parse} method are strings. Unknown types are rejected so that nothing stays
 * undocumented.
 */
final class JsonSchemaGenerator {
    private static final String REF_PREFIX = "#/components/schemas/";

    private final SortedMap<String, ObjectNode> components = new TreeMap<>();
    private final Map<Class<?>, String> names = new HashMap<>();

    /** Returns the schemas of all records generated so far, including nested ones, by name. */
    SortedMap<String, ObjectNode> components() {
        return components;
    }

    /** Returns the JSON Schema of a Java type. A strict schema, as used for requests, rejects unknown fields. */
    ObjectNode of(Type type, boolean strict) {
        if (type instanceof ParameterizedType parameterized && parameterized.getRawType() instanceof Class<?> raw) {
            return ofGeneric(raw, parameterized.getActualTypeArguments(), strict);
        }
        if (type instanceof Class<?> clazz) {
            return ofClass(clazz, strict);
        }
        throw unsupported(type);
    }

    /** Returns the schema of a {@link Page} of the given item type. */
    ObjectNode pageOf(Class<?> itemType) {
        String name = itemType.getSimpleName() + "Page";
        if (!components.containsKey(name)) {
            components.put(name, recordSchema(Page.class, itemType, false));
        }
        return reference(name);
    }

    private ObjectNode ofGeneric(Class<?> raw, Type[] arguments, boolean strict) {
        ObjectNode schema = node();
        if (Collection.class.isAssignableFrom(raw)) {
            schema.put("type", "array");
            schema.set("items", of(arguments[0], strict));
            return schema;
        }
        if (Map.class.isAssignableFrom(raw)) {
            schema.put("type", "object");
            schema.set("additionalProperties", of(arguments[1], strict));
            return schema;
        }
        throw unsupported(raw);
    }

    private ObjectNode ofClass(Class<?> type, boolean strict) {
        ObjectNode schema = node();
        if (type == String.class) {
            return schema.put("type", "string");
        }
        if (type == boolean.class || type == Boolean.class) {
            return schema.put("type", "boolean");
        }
        if (type == int.class || type == Integer.class) {
            return schema.put("type", "integer").put("format", "int32");
        }
        if (type == long.class || type == Long.class || type == Revision.class) {
            return schema.put("type", "integer").put("format", "int64");
        }
        if (type == BigInteger.class) {
            return schema.put("type", "integer");
        }
        if (type == Instant.class) {
            return schema.put("type", "string").put("format", "date-time");
        }
        if (type == Duration.class) {
            return schema.put("type", "string").put("format", "duration");
        }
        if (type == Bytes.class) {
            return schema.put("type", "string").put("contentEncoding", "base64");
        }
        if (type.isEnum()) {
            ArrayNode values = schema.put("type", "string").putArray("enum");
            Arrays.stream(type.getEnumConstants()).forEach(value -> values.add(value.toString()));
            return schema;
        }
        if (type == JsonNode.class) {
            return schema.put("type", "object");
        }
        if (isText(type)) {
            return schema.put("type", "string");
        }
        if (type.isRecord()) {
            return component(type, strict);
        }
        throw unsupported(type);
    }

    /** Returns whether {@link Json} serializes this type as a string. */
    private static boolean isText(Class<?> type) {
        return Arrays.stream(type.getMethods())
                .anyMatch(method -> method.getName().equals("parse") && isStringFactory(method, type));
    }

    private static boolean isStringFactory(Method method, Class<?> type) {
        return Modifier.isStatic(method.getModifiers())
                && method.getReturnType() == type
                && Arrays.equals(method.getParameterTypes(), new Class<?>[] {String.class});
    }

    private ObjectNode component(Class<?> type, boolean strict) {
        String name = names.get(type);
        if (name == null) {
            name = type.getSimpleName();
            if (names.containsValue(name)) {
                throw new IllegalStateException("two records are named " + name + "; schema names must be unique");
            }
            names.put(type, name);
            components.put(name, recordSchema(type == Node.class ? NodeJsonFormat.class : type, null, strict));
        }
        return reference(name);
    }

    private ObjectNode recordSchema(Class<?> type, @Nullable Class<?> pageItemType, boolean strict) {
        ObjectNode schema = node().put("type", "object");
        ObjectNode properties = schema.putObject("properties");
        ArrayNode required = schema.putArray("required");
        for (RecordComponent component : type.getRecordComponents()) {
            boolean isRequired = !component.getAnnotatedType().isAnnotationPresent(Nullable.class);
            if (component.getAccessor().isAnnotationPresent(JsonUnwrapped.class)) {
                ObjectNode unwrapped = recordSchema(component.getType(), pageItemType, strict);
                properties.setAll(unwrapped.withObjectProperty("properties"));
                if (isRequired) {
                    required.addAll(unwrapped.withArrayProperty("required"));
                }
            } else {
                ObjectNode property =
                        pageItemType != null && component.getName().equals("items")
                                ? ofGeneric(List.class, new Type[] {pageItemType}, strict)
                                : of(component.getGenericType(), strict);
                properties.set(component.getName(), property);
                if (isRequired) {
                    required.add(component.getName());
                }
            }
        }
        if (strict) {
            schema.put("additionalProperties", false);
        }
        return schema;
    }

    private static ObjectNode reference(String name) {
        return node().put("$ref", REF_PREFIX + name);
    }

    private static ObjectNode node() {
        return Json.mapper().createObjectNode();
    }

    private static IllegalStateException unsupported(Type type) {
        return new IllegalStateException(
                "no JSON schema for type " + type.getTypeName() + "; add it to JsonSchemaGenerator");
    }
}
