package io.wgfabric.cli.flows;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.AbstractApiCommand;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code fabric flows}, which searches the flow logs. */
@Command(
        name = "flows",
        description = {
            "Show who connected to what, most recent first. Requires 'fabric mesh set --flow-logs on'.",
            "See docs/runbook/flow-logs.md."
        },
        footer = {
            "  fabric flows --to db-1 --since 24h",
            "  fabric flows --from user:alice --port tcp/22 -o wide",
            "  fabric flows --denied --since 15m"
        })
public final class FlowsCommand extends AbstractApiCommand {
    /** A name or ID, as opposed to an address or a selector. */
    private static final Pattern NAME = Pattern.compile("(?!internet$)[0-9.-]*[a-z][a-z0-9.-]*");

    @Option(
            names = "--from",
            paramLabel = "SOURCE",
            description = "Source as it was at that time: the name of a node or service, a node ID, an address or"
                    + " subnet, or a policy selector such as tag:web or user:alice.")
    private @Nullable String from;

    @Option(names = "--to", paramLabel = "DESTINATION", description = "Destination, in the same forms as --from.")
    private @Nullable String to;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "Destination ports, e.g. tcp/5432, udp/8000-8100, tcp, icmp, or 53 for TCP and UDP.")
    private @Nullable String port;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            converter = TimeFormat.PastTimeConverter.class,
            description = "Start of the period, e.g. 24h, 2027-01-31 (00:00 UTC) or 2027-01-31T08:00:00Z."
                    + " Default: the whole history.")
    private @Nullable Instant since;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            converter = TimeFormat.PastTimeConverter.class,
            description = "End of the period, in the same forms as --since. Default: now.")
    private @Nullable Instant until;

    @Option(names = "--denied", description = "Show only denied connections.")
    private boolean denied;

    @Option(
            names = "--reporter",
            paramLabel = "NODE",
            description = "Use only the reports of the node with this name or ID. Default: all nodes.")
    private @Nullable String reporter;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "Maximum number of flows, up to " + FlowQuery.MAX_LIMIT + ". Default: ${DEFAULT-VALUE}.")
    private int limit = FlowQuery.ALL.limit();

    @Override
    protected void run() throws IOException {
        var query = new FlowQuery(from, to, port, since, until, denied ? Boolean.FALSE : null, reporter, limit);
        Fabric api = client.api();
        FlowResult result = api.flows().query(query);
        printer.print(
                result,
                flows -> flows.records().isEmpty()
                        ? "No flows found.\n"
                        : FlowFormatter.table(flows.records(), printer.isWide()));
        if (result.truncated()) {
            printer.note("More flows may match; narrow the search, or raise --limit.");
        } else if (result.records().isEmpty() && printer.isTable()) {
            Stream.of(from, to, reporter).filter(Objects::nonNull).forEach(name -> warnOfUnknown(api, name));
        }
        FlowFormatter.coverage(result).forEach(printer::note);
    }

    /** Keeps a misspelled name from passing for proof that there was no connection. */
    private void warnOfUnknown(Fabric api, String text) {
        String name = text.startsWith("node:") ? text.substring("node:".length()) : text;
        if (!NAME.matcher(name).matches()) {
            return;
        }
        try {
            var unused = api.nodes().get(name);
        } catch (FabricException e) {
            if (e.type() != ProblemType.NODE_UNKNOWN) {
                throw e;
            }
            String label = name.split("\\.", 2)[0];
            if (api.services().list().stream()
                    .noneMatch(service -> service.name().text().equals(label))) {
                printer.note(
                        "No current node is named " + name + ". For a tag or a user, write tag:NAME or user:NAME.");
            }
        }
    }
}
