package io.wgfabric.agent.internal.system;

import io.wgfabric.protocol.internal.codec.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Adds what another program or a later version could add to the output of the host's tools. */
public final class OutputNoise {
    private static final List<String> VALUES =
            List.of("null", "true", "7", "-1.5", "\"?\"", "\"\\u0001 é\"", "[]", "[[1], {}]", "{\"a\": {\"b\": []}}");

    private static final List<String> ENTRIES = List.of(
            "{\"type\": \"99\", \"dst\": \"10.66.0.0/16\", \"table\": \"5181\"}",
            "{\"dst\": \"100/200\", \"table\": \"5181\"}",
            "{\"dst\": {\"label\": 100}, \"flags\": 3, \"metrics\": {\"mtu\": \"lock\"}}",
            "{\"family\": \"mctp\", \"local\": \"8\", \"scope\": \"0\"}",
            "{\"priority\": \"first\", \"src\": \"all\"}",
            "{\"priority\": 181, \"src\": \"label 7\"}",
            "{\"tunnel\": {\"family\": \"netdev\", \"name\": \"t\"}}",
            "{\"chain\": {\"hook\": \"xdp\", \"policy\": \"drop\"}}",
            "{\"set\": 1}",
            "{\"elem\": {\"val\": {\"range\": [1, 2]}}}",
            "{\"concat\": [\"a\", \"b\", 6, 80]}");

    /** The arrays that list entries. Others, such as the fields of a set's element, have a fixed form. */
    private static final Set<String> LISTS = Set.of("", "nftables", "addr_info", "elem", "flags", "expr");

    private static final List<String> LINES = List.of(
            "",
            "  ",
            "# Warning: tables present",
            "-P",
            "-A FUTURE -m new --mode 3",
            "nameserver",
            "nameserver ?",
            "options new:1",
            "tcp 6 src=? dst=? src=? dst=? ",
            "sctp 132 src=10.0.0.1",
            "\u0001 é",
            "00 00 00");

    private static final List<String> FIELDS =
            List.of("zone=7", "[FUTURE]", "secctx=a:b:c", "labels=x,y", "delta-time=9");

    private final Random random;

    public OutputNoise(long seed) {
        random = new Random(seed);
    }

    /** Returns the documents, one on each line, with unknown fields and entries at every level. */
    public String addTo(String documents) {
        return documents.lines().map(line -> addTo(parse(line), "").toString()).collect(Collectors.joining("\n"));
    }

    /** Returns the text with unknown lines before, between and after its own. */
    public String addLinesTo(String text) {
        List<String> lines = new ArrayList<>(text.lines().toList());
        for (int count = 1 + random.nextInt(5); count > 0; count--) {
            lines.add(random.nextInt(lines.size() + 1), LINES.get(random.nextInt(LINES.size())));
        }
        return String.join("\n", lines);
    }

    /** Returns a word that a later version could add to a line. */
    public String field() {
        return FIELDS.get(random.nextInt(FIELDS.size()));
    }

    private JsonNode addTo(JsonNode node, String name) {
        if (node instanceof ObjectNode object) {
            object.properties().forEach(field -> addTo(field.getValue(), field.getKey()));
            if (random.nextBoolean()) {
                object.set("future_" + random.nextInt(100), pick(VALUES));
            }
        } else if (node instanceof ArrayNode array) {
            array.forEach(element -> addTo(element, "element"));
            for (int count = LISTS.contains(name) ? random.nextInt(4) : 0; count > 0; count--) {
                array.insert(random.nextInt(array.size() + 1), pick(random.nextBoolean() ? ENTRIES : VALUES));
            }
        }
        return node;
    }

    private JsonNode pick(List<String> choices) {
        return parse(choices.get(random.nextInt(choices.size())));
    }

    private static JsonNode parse(String json) {
        return Json.mapper().readTree(json);
    }
}
