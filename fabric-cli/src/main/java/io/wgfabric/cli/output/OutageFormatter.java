package io.wgfabric.cli.output;

import io.wgfabric.api.nodes.NodeApi.Outage;
import java.util.List;
import java.util.stream.Stream;

/** Formats the features that are lost with a node. */
public final class OutageFormatter {
    private OutageFormatter() {}

    /** Returns the heading and each outage with its remedy, or no lines if there are no outages. */
    public static List<String> lines(String heading, List<Outage> outages) {
        Stream<String> details = outages.stream()
                .flatMap(outage -> Stream.of(
                        "- " + outage.problem(),
                        "  To repair, " + CliRemedyWording.INSTANCE.word(outage.remedy(), outage.remedyData()) + "."));
        return outages.isEmpty()
                ? List.of()
                : Stream.concat(Stream.of(heading), details).toList();
    }
}
