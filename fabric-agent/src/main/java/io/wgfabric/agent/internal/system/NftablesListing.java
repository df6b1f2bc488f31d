package io.wgfabric.agent.internal.system;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The output of one or more {@code nft --json list} commands; see libnftables-json(5). Immutable. */
public record NftablesListing(String output) {
    /** An element of a set. {@code packets} is 0 if it has no counter. */
    public record Element(List<String> fields, long packets) {}

    public static NftablesListing read(ProcessRunner runner, String object) {
        return new NftablesListing(run(runner, object).text());
    }

    public static ProcessRunner.Result run(ProcessRunner runner, String object) {
        return runner.run("nft", "--json", "--numeric", "list " + object);
    }

    /** Returns the objects of one type, such as {@code table}, {@code chain}, {@code rule} or {@code set}. */
    public Stream<JsonNode> objects(String type) {
        return entries().map(entry -> entry.path(type)).filter(JsonNode::isObject);
    }

    private Stream<JsonNode> entries() {
        return JsonOutput.documents(output)
                .flatMap(document -> document.path("nftables").valueStream());
    }

    /** Returns the type and name of each object that has a name, such as {@code set hosts}. */
    public Set<String> names() {
        return entries()
                .flatMap(entry -> entry.properties().stream())
                .map(object -> object.getKey() + " " + JsonOutput.text(object.getValue(), "name"))
                .collect(Collectors.toSet());
    }

    /** Returns the number of packets of each named counter. */
    public Map<String, Long> counters() {
        Map<String, Long> counters = new HashMap<>();
        objects("counter").forEach(counter -> counters.put(JsonOutput.text(counter, "name"), packets(counter)));
        return counters;
    }

    /** Returns whether any rule has this string, such as the name of an interface. */
    public boolean mentions(String value) {
        return objects("rule").anyMatch(rule -> contains(rule.path("expr"), value));
    }

    private static boolean contains(JsonNode node, String value) {
        return node.isString()
                ? node.asString().equals(value)
                : node.valueStream().anyMatch(child -> contains(child, value));
    }

    /** Converts the elements of a set, and skips those for which the reader returns null or meets an invalid value. */
    public static <T> List<T> elements(JsonNode set, Function<Element, @Nullable T> reader) {
        return JsonOutput.read(set.path("elem").valueStream(), entry -> {
            // Only an element with a counter or a timeout is wrapped in an object.
            JsonNode value = entry.has("elem") ? entry.path("elem").path("val") : entry;
            Stream<JsonNode> fields = value.has("concat") ? value.path("concat").valueStream() : Stream.of(value);
            return reader.apply(new Element(
                    fields.map(JsonNode::asString).toList(),
                    packets(entry.path("elem").path("counter"))));
        });
    }

    private static long packets(JsonNode counter) {
        return counter.path("packets").asLong(0);
    }
}
