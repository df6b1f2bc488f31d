package io.wgfabric.cli.members;

import io.wgfabric.cli.CapturedCliResult;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Records what an operation does to one member, in the notation of the table. */
final class Cell {

    final SampleCluster cluster;
    final MemberKind kind;

    private final List<String> lines = new ArrayList<>();
    private Observation latest;
    private boolean hadEffect;

    Cell(SampleCluster cluster, MemberKind kind) {
        this.cluster = cluster;
        this.kind = kind;
        latest = cluster.observe();
    }

    List<String> lines() {
        return List.copyOf(lines);
    }

    boolean hadEffect() {
        return hadEffect;
    }

    void add(String line) {
        lines.add(line);
    }

    /** Runs a command on the member, and records its output and its effects. */
    void run(String command) {
        CapturedCliResult result = cluster.execute(command.replace("NODE", kind.node));
        (result.out() + result.err())
                .lines()
                .filter(line -> !line.startsWith("  To repair, "))
                .map(line -> result.exitCode() == 0 ? line : line.replaceFirst("^fabric:", "refused:"))
                .map(line -> line.replaceAll("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z", "TIME"))
                .forEach(lines::add);
        recordEffects();
    }

    /** Records what has changed about this member, and then about every other. */
    void recordEffects() {
        Observation now = cluster.observe();
        now.changesSince(latest, kind).ifPresent(changes -> add("=> " + changes));
        for (MemberKind other : EnumSet.complementOf(EnumSet.of(kind))) {
            now.changesSince(latest, other).ifPresent(changes -> add("=> " + other.node + ": " + changes));
        }
        hadEffect |= !now.equals(latest);
        latest = now;
    }

    /** Records how the member differs in another cluster. */
    void compareWith(Observation other) {
        add(other.changesSince(latest, kind).map(changes -> "=> " + changes).orElse("unchanged"));
    }

    /** Asks the same question with every way to refer to the member. Those with the same response share a line. */
    void ask(UnaryOperator<String> question) {
        Map<String, String> references = new LinkedHashMap<>();
        references.put("name", kind.node);
        references.put("ID", cluster.id(kind).text());
        references.put("address", cluster.node(kind).addresses().get(0).toString());
        kind.selectors().forEach(selector -> references.put(selector, selector));
        Map<String, List<String>> byResponse = new LinkedHashMap<>();
        references.forEach((label, reference) -> byResponse
                .computeIfAbsent(question.apply(reference), response -> new ArrayList<>())
                .add(label));
        byResponse.forEach((response, labels) -> add("by " + String.join(", ", labels) + ": " + response));
    }
}
