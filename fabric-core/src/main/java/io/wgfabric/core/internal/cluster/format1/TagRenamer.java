package io.wgfabric.core.internal.cluster.format1;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.policy.PolicySelector;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Renames the tags and selectors of format 1 that are now invalid or mean something else, such as the tag {@code
 * tenant:acme}. A new name occurs nowhere else in the snapshot, so every selector matches the same nodes as before.
 */
final class TagRenamer {
    private static final String TAG = "tag:";
    private static final String SELF = PolicySelector.SELF.value();

    private final Set<String> taken = new HashSet<>();
    private final SortedMap<String, String> renamed = new TreeMap<>();

    private TagRenamer() {}

    /** Edits a snapshot, and returns the new names by the old ones. */
    static SortedMap<String, String> apply(ObjectNode snapshot) {
        TagRenamer renamer = new TagRenamer();
        renamer.collectNames(snapshot);
        Stream.of("nodes", "removedNodes", "tokens", "operators", "joinRules")
                .flatMap(field -> snapshot.path(field).findValues("tags").stream())
                .forEach(tags -> replaceAll(tags, renamer::tag));
        for (ObjectNode grant : Format1Converter.objects(snapshot.path("tagGrants"))) {
            grant.put("tag", renamer.tag(grant.path("tag").asString()));
        }
        if (snapshot.at("/cluster/dns/services") instanceof ObjectNode services) {
            List.copyOf(services.propertyNames())
                    .forEach(name ->
                            services.put(name, renamer.tag(services.path(name).asString())));
        }
        Format1Converter.objects(snapshot.at("/cluster/policyVersions")).forEach(renamer::renameSelectors);
        return renamer.renamed;
    }

    private void collectNames(JsonNode value) {
        if (value.isString()) {
            taken.add(value.asString());
        }
        taken.addAll(value.propertyNames());
        value.forEach(this::collectNames);
    }

    private void renameSelectors(ObjectNode version) {
        JsonNode policy = version.path("policy");
        JsonNode before = policy.deepCopy();
        if (policy.path("groups") instanceof ObjectNode groups) {
            groups.forEach(members -> replaceAll(members, this::selector));
            if (groups.has(SELF)) {
                groups.set(selector(SELF), groups.remove(SELF));
            }
        }
        for (String side : List.of("from", "to")) {
            policy.path("rules").forEach(rule -> replaceAll(rule.path(side), this::selector));
            for (ObjectNode test : Format1Converter.objects(policy.path("tests"))) {
                test.put(side, selector(test.path(side).asString()));
            }
        }
        if (!policy.equals(before)) {
            version.remove("text");
        }
    }

    private String selector(String text) {
        if (text.startsWith(TAG)) {
            return TAG + tag(text.substring(TAG.length()));
        }
        if (PolicySelector.isOwnerLabel(text) && text.contains("*")) {
            // It was no wildcard. A tag that no node has cannot grant more.
            return TAG + rename(text);
        }
        return text.equals(SELF) ? rename(text) : text;
    }

    private String tag(String tag) {
        return PolicySelector.isValidTag(tag) && !PolicySelector.isReservedTag(tag) ? tag : rename(tag);
    }

    private String rename(String name) {
        return renamed.computeIfAbsent(name, old -> {
            String base = old.replaceAll("[:*]|[^!-~]", "-");
            String candidate = base;
            for (int number = 2; taken.contains(candidate) || taken.contains(TAG + candidate); number++) {
                String suffix = "-" + number;
                candidate = base.substring(0, Math.min(base.length(), ClusterLimits.MAX_TAG_LENGTH - suffix.length()))
                        + suffix;
            }
            taken.add(candidate);
            return candidate;
        });
    }

    private static void replaceAll(JsonNode texts, UnaryOperator<String> replacement) {
        if (texts instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, replacement.apply(array.get(i).asString()));
            }
        }
    }
}
