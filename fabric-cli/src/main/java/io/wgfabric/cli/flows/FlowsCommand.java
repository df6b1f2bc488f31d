package io.wgfabric.cli.flows;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.CliFabric;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Instant;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    private static final Pattern DNS_NAME = Pattern.compile("([a-z0-9-]+)\\.([0-9.-]*[a-z][a-z0-9.-]*?)\\.?");

    @Option(
            names = "--from",
            paramLabel = "SOURCE",
            description = "Source as it was at that time: a node's name, DNS name or ID, an address or subnet, or a"
                    + " policy selector such as tag:web or user:alice.")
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
        var query = new FlowQuery(
                from == null ? null : FlowQuery.parseSelector(unqualify(from, "node:")),
                to == null ? null : FlowQuery.parseSelector(unqualify(to, "node:")),
                port,
                since,
                until,
                denied ? Boolean.FALSE : null,
                reporter == null ? null : unqualify(reporter, ""),
                limit);
        FlowResult result = client.api().flows().query(query);
        printer.print(
                result,
                flows -> flows.records().isEmpty()
                        ? "No flows found.\n"
                        : FlowFormatter.table(flows.records(), printer.isWide()));
        if (result.truncated()) {
            printer.note("More flows may match; narrow the search, or raise --limit.");
        } else if (result.records().isEmpty() && printer.isTable()) {
            warnOfUnknownNode(query.from());
            warnOfUnknownNode(query.to());
            warnOfUnknownNode(reporter == null ? null : PolicySelector.parse("node:" + query.reporter()));
        }
        FlowFormatter.coverage(result).forEach(printer::note);
    }

    /** Replaces a node's DNS name with a prefix and the node's name. Returns any other text unchanged. */
    private String unqualify(String text, String prefix) throws IOException {
        Matcher name = DNS_NAME.matcher(text.toLowerCase(Locale.ROOT));
        if (!name.matches()) {
            return text;
        }
        String domain = client.api().dns().get().domain();
        String suffix = "." + domain;
        String host = name.group(1) + "." + name.group(2);
        if (host.endsWith(suffix)) {
            return prefix + host.substring(0, host.length() - suffix.length());
        }
        // The name of a tenant's node has two labels.
        if (name.group(2).contains(".")) {
            throw new IllegalArgumentException(
                    "a DNS name must have the form NODE." + domain + "; for any other host, use its address");
        }
        return prefix + host;
    }

    /** Keeps a misspelled name from passing for proof that there was no connection. */
    private void warnOfUnknownNode(@Nullable PolicySelector selector) throws IOException {
        if (selector == null || selector.kind() != PolicySelector.Kind.NODE) {
            return;
        }
        String node = new NodeName(selector.value(), selector.tenant()).text();
        try {
            var unused = client.api().nodes().get(node);
        } catch (FabricException e) {
            if (!CliFabric.hasStatus(e, HttpURLConnection.HTTP_NOT_FOUND)) {
                throw e;
            }
            printer.note("No current node is named " + node + ". For a tag or a user, write tag:NAME or user:NAME.");
        }
    }
}
