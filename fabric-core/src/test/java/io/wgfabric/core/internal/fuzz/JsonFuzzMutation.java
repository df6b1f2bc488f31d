package io.wgfabric.core.internal.fuzz;

import io.wgfabric.protocol.internal.codec.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * A fuzzing mutation that changes one value in a JSON document. It removes, replaces, repeats, copies or nests a value
 * at any depth.
 */
final class JsonFuzzMutation implements FuzzMutation {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    /** Raw text fragments to insert into a JSON document. They need not be valid JSON. */
    private static final String[] RAW_VALUES = {
        "null",
        "true",
        "0",
        "-1",
        "-0",
        "1.5",
        "1e999999999",
        "1e-999999999",
        "9223372036854775807",
        "-9223372036854775808",
        "9223372036854775808",
        "2147483648",
        "9".repeat(400),
        "9".repeat(5_000),
        "0." + "3".repeat(900),
        "31556889864403199.999999999",
        "NaN",
        "{}",
        "[]",
        "[null]",
        "{\"\":null}",
        "\"\"",
        "\" \"",
        "\"\\u0000\"",
        "\"\\ud800\"",
        "\"\u202e\u0661\"",
        "\"0\"",
        "\"PT9999999999999H\"",
        "\"+1000000000-12-31T23:59:59.999999999Z\"",
        "\"-1000000000-01-01T00:00:00Z\"",
        "\"::ffff:10.0.0.1\"",
        "\"0.0.0.0/0\"",
        "\"" + "A".repeat(5_000) + "\"",
        "\"" + "=".repeat(44) + "\"",
        "[".repeat(40) + "]".repeat(40),
        "[".repeat(3_000),
        "{\"a\":".repeat(40) + "1" + "}".repeat(40)
    };

    private record JsonLocation(JsonNode parent, String name, int index) {
        JsonNode get() {
            return parent instanceof ArrayNode array ? array.get(index) : parent.path(name);
        }

        void set(JsonNode value) {
            if (parent instanceof ArrayNode array) {
                array.set(index, value);
            } else if (parent instanceof ObjectNode object) {
                object.set(name, value);
            }
        }

        void remove() {
            if (parent instanceof ArrayNode array) {
                array.remove(index);
            } else if (parent instanceof ObjectNode object) {
                object.remove(name);
            }
        }
    }

    @Override
    public byte[] mutate(Random random, byte[] input, byte[] donor) {
        JsonNode root;
        try {
            root = Json.mapper().readTree(input);
        } catch (JacksonException e) {
            // An earlier mutation may have made the input invalid JSON.
            return new ByteFuzzMutation().mutate(random, input, donor);
        }
        List<JsonLocation> locations = new ArrayList<>();
        collect(root, locations);
        if (locations.isEmpty() || random.nextInt(100) == 0) {
            return raw(random).getBytes(StandardCharsets.UTF_8);
        }
        JsonLocation location = locations.get(random.nextInt(locations.size()));
        switch (random.nextInt(8)) {
            case 0 -> location.remove();
            case 1 ->
                location.set(
                        locations.get(random.nextInt(locations.size())).get().deepCopy());
            case 2 -> location.set(NODES.arrayNode().add(location.get().deepCopy()));
            case 3 -> repeat(random, location);
            case 4 -> location.set(perturb(random, location.get()));
            case 5 -> addUnknownField(random, location);
            default -> location.set(NODES.rawValueNode(new RawValue(raw(random))));
        }
        byte[] mutated = Json.mapper().writeValueAsBytes(root);
        return mutated.length <= MAX_BYTES ? mutated : input;
    }

    private static String raw(Random random) {
        return RAW_VALUES[random.nextInt(RAW_VALUES.length)];
    }

    private static JsonNode perturb(Random random, JsonNode value) {
        if (value.canConvertToLong()) {
            return NODES.numberNode(value.asLong() + random.nextInt(5) - 2);
        }
        StringBuilder text = new StringBuilder(value.asString(""));
        if (text.isEmpty()) {
            return NODES.stringNode("x");
        }
        int index = random.nextInt(text.length());
        switch (random.nextInt(3)) {
            case 0 -> text.setCharAt(index, (char) ('-' + random.nextInt(80)));
            case 1 -> text.deleteCharAt(index);
            default -> text.insert(index, text.substring(index));
        }
        return NODES.stringNode(text.toString());
    }

    /** Appends copies of an element to its JSON array. Sometimes the result exceeds every list size limit. */
    private static void repeat(Random random, JsonLocation location) {
        if (location.parent() instanceof ArrayNode array) {
            JsonNode element = location.get();
            int times = random.nextInt(8) == 0 ? 300 : 1 + random.nextInt(20);
            for (int i = 0; i < times; i++) {
                array.add(element.deepCopy());
            }
        }
    }

    private static void addUnknownField(Random random, JsonLocation location) {
        if (location.parent() instanceof ObjectNode object) {
            String[] names = {"admin", "role", "type", "@class", "__proto__", "", "uses", "node"};
            object.set(names[random.nextInt(names.length)], location.get().deepCopy());
        }
    }

    private static void collect(JsonNode node, List<JsonLocation> result) {
        if (node instanceof ObjectNode object) {
            for (String name : List.copyOf(object.propertyNames())) {
                result.add(new JsonLocation(object, name, 0));
                collect(object.get(name), result);
            }
        } else if (node instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                result.add(new JsonLocation(array, "", i));
                collect(array.get(i), result);
            }
        }
    }
}
