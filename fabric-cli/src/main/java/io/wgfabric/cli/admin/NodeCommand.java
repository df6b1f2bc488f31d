package io.wgfabric.cli.admin;

import static io.wgfabric.cli.support.ClientOptions.encode;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.output.AnsiColor;
import io.wgfabric.cli.output.ConfirmationPrompt;
import io.wgfabric.cli.output.TableCells;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.output.WatchOption;
import io.wgfabric.cli.output.YamlCodec;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.NodeNameCompleter;
import io.wgfabric.cli.support.Subcommands;
import io.wgfabric.core.wire.ApiRequests;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.Stack;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Implements {@code fabric node}, which lists and manages the cluster's nodes. */
@Command(
        name = "node",
        description = "List and manage the nodes of the cluster.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric node list",
            "  fabric node quarantine web-1 --reason \"laptop lost\"",
        })
@Subcommands({
    NodeCommand.ListCommand.class,
    NodeCommand.ShowCommand.class,
    NodeCommand.ApproveCommand.class,
    NodeCommand.QuarantineCommand.class,
    NodeCommand.ReleaseCommand.class,
    NodeCommand.RotateCommand.class,
    NodeCommand.ReadmitCommand.class,
    NodeCommand.RenameCommand.class,
    NodeCommand.TagCommand.class,
    NodeCommand.HubCommand.class,
    NodeCommand.RoutesCommand.class,
    NodeCommand.RemoveCommand.class
})
public final class NodeCommand {

    /** Base class of the subcommands that call the node API. */
    abstract static class NodeSubcommand extends ApiCommand {
        JsonNode call(String method, String node, String action, @Nullable Object body) throws IOException {
            return client.call(method, "/v1/nodes/" + encode(node) + action, body);
        }

        JsonNode list() throws IOException {
            return client.list("/v1/nodes");
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List all nodes.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node list", "  fabric node list --watch", "  fabric node list -o wide"})
    static final class ListCommand extends ApiCommand {
        @Mixin
        private WatchOption watchOption = new WatchOption();

        @Option(names = "--all", description = "Include nodes removed in the last 30 days.")
        private boolean all;

        @Option(
                names = {"-q", "--quiet"},
                description = "Print only node names, one per line.")
        private boolean quiet;

        @Override
        public Integer call() throws IOException {
            return watchOption.show(
                    printer,
                    () -> client.list(all ? "/v1/nodes?all=true" : "/v1/nodes"),
                    nodes -> quiet ? names(nodes) : table(nodes, printer.isWide()));
        }

        private static String names(JsonNode nodes) {
            return TableCells.sortedByName(nodes).stream()
                    .map(node -> TableCells.text(node, "name") + "\n")
                    .collect(Collectors.joining());
        }
    }

    @Command(
            name = "show",
            description = "Show the details of a node.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node show web-1", "  fabric node show web-1 -o json"})
    static final class ShowCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("GET", node, "?all=true", null);
            printer.print(row, () -> YamlCodec.format(row));
            return 0;
        }
    }

    @Command(
            name = "approve",
            description = "Approve a pending node.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node approve web-1")
    static final class ApproveCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("POST", node, "/approve", null);
            printer.print(row, () -> "Approved node " + name(row) + ".\n");
            return 0;
        }
    }

    @Command(
            name = "quarantine",
            description = "Isolate a node by removing its key from every other node's WireGuard configuration.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric node quarantine web-1 --reason \"laptop lost\"",
                "  fabric node quarantine web-1 --reason \"suspicious traffic\" --for 2h",
            })
    static final class QuarantineCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Option(
                names = "--reason",
                required = true,
                paramLabel = "TEXT",
                description = "Reason for the quarantine, shown to other operators.")
        private String reason = "";

        @Option(
                names = "--for",
                paramLabel = "DURATION",
                converter = TimeFormat.DurationConverter.class,
                description = "Quarantine duration, e.g. 15m or 7d. Default: until 'fabric node release'.")
        private @Nullable Duration duration;

        @Override
        public Integer call() throws IOException {
            ApiRequests.QuarantineRequest body =
                    new ApiRequests.QuarantineRequest(reason, duration == null ? null : duration.toSeconds());
            JsonNode row = call("POST", node, "/quarantine", body);
            String until =
                    duration == null ? "" : " until " + row.path("statusUntil").asString();
            printer.print(row, () -> "Quarantined node " + name(row) + until + ": " + reason + "\n");
            return 0;
        }
    }

    @Command(
            name = "release",
            description = "Release a node from quarantine.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node release web-1")
    static final class ReleaseCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("POST", node, "/release", null);
            printer.print(row, () -> "Released node " + name(row) + " from quarantine.\n");
            return 0;
        }
    }

    @Command(
            name = "rotate",
            description = "Rotate a node's WireGuard keys without packet loss.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node rotate web-1")
    static final class RotateCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("POST", node, "/rotate", null);
            printer.print(
                    row,
                    () -> "Started key rotation for node " + name(row) + "; run 'fabric node show " + name(row)
                            + "' to see its progress.\n");
            return 0;
        }
    }

    @Command(
            name = "readmit",
            description = "Readmit nodes whose certificates expired too long ago to renew"
                    + " automatically. They keep their names and addresses.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node readmit web-1", "  fabric node readmit --all    after a long manager outage"})
    static final class ReadmitCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                arity = "0..*",
                description = "Node names or IDs.")
        private List<String> nodes = List.of();

        @Option(names = "--all", description = "Readmit all offline peers.")
        private boolean all;

        @Override
        public Integer call() throws IOException {
            if (all != nodes.isEmpty()) {
                throw new IllegalArgumentException("specify either node names or --all");
            }
            ArrayNode renewed = JsonNodeFactory.instance.arrayNode();
            for (String node : all ? offlinePeerIds() : nodes) {
                renewed.add(call("POST", node, "/renew", null));
            }
            printer.print(renewed, () -> format(renewed));
            return 0;
        }

        private List<String> offlinePeerIds() throws IOException {
            return list().valueStream()
                    .filter(node -> node.path("role").asString().equals("peer")
                            && node.path("status").asString().equals("offline"))
                    .map(node -> node.path("id").asString())
                    .toList();
        }

        private static String format(JsonNode renewed) {
            return renewed.isEmpty()
                    ? "No peers are offline.\n"
                    : renewed.valueStream()
                            .map(row -> "Readmitted node " + name(row) + "; it reconnects when its agent runs.\n")
                            .collect(Collectors.joining());
        }
    }

    @Command(
            name = "rename",
            description = "Rename a node. It keeps its addresses and reservations.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node rename web-1 web-old")
    static final class RenameCommand extends NodeSubcommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Node name or ID.")
        private String node = "";

        @Parameters(index = "1", paramLabel = "NEW_NAME", description = "New node name.")
        private String name = "";

        @Override
        public Integer call() throws IOException {
            NodeName newName = new NodeName(name);
            JsonNode row = call("PUT", node, "/name", new ApiRequests.RenameNodeRequest(newName));
            printer.print(row, () -> "Renamed node " + node + " to " + newName + ".\n");
            return 0;
        }
    }

    /** Rewrites {@code -TAG} arguments, which picocli would otherwise parse as options. */
    static final class TagRemovalPreprocessor implements IParameterPreprocessor {
        /** Replaces the leading dash. Tags cannot contain this character. */
        static final String MARKER = " ";

        private static final Pattern REMOVAL = Pattern.compile("-[^-].*");
        private static final Set<String> OPTIONS = Set.of("-o", "-h", "-V");

        @Override
        @SuppressWarnings("JdkObsolete") // picocli's API uses Stack
        public boolean preprocess(
                Stack<String> arguments, CommandSpec command, ArgSpec argument, Map<String, Object> info) {
            arguments.replaceAll(
                    arg -> REMOVAL.matcher(arg).matches() && !OPTIONS.contains(arg) ? MARKER + arg.substring(1) : arg);
            return false;
        }
    }

    @Command(
            name = "tag",
            description = "Show or change a node's tags, which access policies use to select nodes.",
            preprocessor = TagRemovalPreprocessor.class,
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node tag web-1", "  fabric node tag web-1 +web -test"})
    static final class TagCommand extends NodeSubcommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Node name or ID.")
        private String node = "";

        @Parameters(
                index = "1..*",
                paramLabel = "+TAG|-TAG",
                description = "Tag to add (+web) or remove (-web). Default: show the current tags.")
        private List<String> changes = List.of();

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("GET", node, "", null);
            if (!changes.isEmpty()) {
                SortedSet<String> tags = new TreeSet<>();
                row.path("tags").forEach(tag -> tags.add(tag.asString()));
                for (String change : changes) {
                    String tag = change.replaceFirst("^[+" + TagRemovalPreprocessor.MARKER + "]", "");
                    if (change.startsWith("+") && !tag.isEmpty()) {
                        tags.add(tag);
                    } else if (!change.startsWith(TagRemovalPreprocessor.MARKER) || !tags.remove(tag)) {
                        throw new IllegalArgumentException("invalid tag change '" + tag
                                + "': use +TAG to add a tag to node " + node + ", or -TAG to remove an existing one");
                    }
                }
                row = call("PUT", node, "/tags", new ApiRequests.SetTagsRequest(tags));
            }
            JsonNode result = row;
            printer.print(
                    result, () -> "Tags of node " + name(result) + ": " + TableCells.join(result.path("tags")) + "\n");
            return 0;
        }
    }

    @Command(
            name = "hub",
            description = "Make a node a hub, which relays traffic between nodes that"
                    + " have no direct tunnel. Managers are hubs by default.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node hub gw-1", "  fabric node hub m3 --off"})
    static final class HubCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Option(names = "--off", description = "Stop using the node as a hub.")
        private boolean off;

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("PUT", node, "/hub", new ApiRequests.SetHubRequest(!off));
            printer.print(row, () -> "Node " + name(row) + (off ? " is not a hub.\n" : " is a hub.\n"));
            return 0;
        }
    }

    @Command(
            name = "routes",
            description = "Show or approve the subnet routes that a node advertises.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric node routes gw-1",
                "  fabric node routes gw-1 --approve 192.168.7.0/24",
                "  fabric node routes gw-1 --approve none",
            })
    static final class RoutesCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Option(
                names = "--approve",
                paramLabel = "CIDR",
                split = ",",
                description = "Comma-separated routes to approve, or 'none'. Replaces the current approvals.")
        private @Nullable List<String> approved;

        @Option(
                names = "--standby",
                description = "Make the node a failover router for subnets that another node already routes.")
        private boolean sameSite;

        @Override
        public Integer call() throws IOException {
            JsonNode row = approved == null
                    ? call("GET", node, "", null)
                    : call(
                            "PUT",
                            node,
                            "/routes?same-site=" + sameSite,
                            new ApiRequests.SetRoutesRequest(noneToEmpty(approved).stream()
                                    .map(Prefix::parse)
                                    .toList()));
            printer.print(row, () -> formatRoutes(row));
            return 0;
        }

        private static String formatRoutes(JsonNode row) {
            Set<String> approvedRoutes = new HashSet<>();
            row.path("routes").valueStream().forEach(subnet -> approvedRoutes.add(subnet.asString()));
            Set<String> standby = row.path("standbyRoutes")
                    .valueStream()
                    .map(JsonNode::asString)
                    .collect(Collectors.toSet());
            TextTable table = new TextTable("SUBNET", "APPROVED");
            for (JsonNode subnet : row.path("offeredRoutes")) {
                table.row(
                        subnet.asString(),
                        standby.contains(subnet.asString())
                                ? "yes (standby)"
                                : approvedRoutes.contains(subnet.asString()) ? "yes" : "no");
            }
            return table.toString();
        }
    }

    /** Returns an empty list if the only value is {@code none}, and otherwise the values. */
    public static List<String> noneToEmpty(List<String> values) {
        return values.equals(List.of("none")) ? List.of() : values;
    }

    @Command(
            name = "remove",
            aliases = "rm",
            description = "Permanently remove a node from the cluster and revoke the join token that it used.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric node remove web-1",
                "  fabric node remove web-1 --reason \"disk failure\" --yes",
                "  fabric node remove web-1 --keep-token"
            })
    static final class RemoveCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Node name or ID.")
        private String node = "";

        @Option(
                names = "--reason",
                paramLabel = "TEXT",
                description = "Reason for the removal, shown to other operators.")
        private @Nullable String reason;

        @Option(
                names = "--keep-token",
                description =
                        "Do not revoke the node's join token. The removed host can rejoin if it still has the token.")
        private boolean keepToken;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            confirmation.require("Permanently remove node " + node + "?");
            String query = "?keep-token=" + keepToken + (reason == null ? "" : "&reason=" + encode(reason));
            JsonNode response = call("DELETE", node, query, null);
            printer.print(
                    response, () -> "Removed node " + node + (keepToken ? ".\n" : " and revoked its join token.\n"));
            return 0;
        }
    }

    private static String name(JsonNode row) {
        return row.path("name").asString();
    }

    private static final List<String> WIDE_COLUMNS = List.of(
            "SINCE",
            "REASON",
            "VERSION",
            "BACKEND",
            "PEERS",
            "SOURCE IP",
            "APPLIED",
            "TAGS",
            "JOINED",
            "RECEIVED/SENT");

    public static String table(JsonNode nodes, boolean wide) {
        Instant now = Instant.now();
        List<String> header =
                new ArrayList<>(List.of("ID", "NAME", "ROLE", "STATUS", "ADDRESSES", "LAST SEEN", "ROTATION"));
        if (wide) {
            header.addAll(WIDE_COLUMNS);
        }
        TextTable table = TextTable.of(header);
        for (JsonNode node : TableCells.sortedByName(nodes)) {
            List<Object> row = new ArrayList<>(List.of(
                    node.path("id").asString(),
                    name(node),
                    TableCells.role(node),
                    colorStatus(node.path("status").asString()),
                    TableCells.join(node.path("addresses")),
                    TimeFormat.formatRelative(node.path("lastSeen").asString(""), now),
                    TableCells.text(node, "rotation")));
            if (wide) {
                row.addAll(List.of(
                        TimeFormat.formatRelative(node.path("statusSince").asString(""), now),
                        TableCells.text(node, "cause"),
                        TableCells.text(node, "version"),
                        TableCells.text(node, "backend"),
                        TableCells.text(node, "peers"),
                        TableCells.text(node, "from"),
                        TableCells.text(node, "applied"),
                        TableCells.join(node.path("tags")),
                        TimeFormat.formatRelative(node.path("joined").asString(""), now),
                        formatTraffic(node)));
            }
            table.row(row);
        }
        return table.toString();
    }

    /** Formats a node's traffic counters as received/sent, or as a dash if there are none. */
    static String formatTraffic(JsonNode node) {
        JsonNode counts = node.path(node.has("device") ? "device" : "traffic");
        return counts.isObject()
                ? TableCells.bytes(counts.path("receivedBytes").asLong()) + "/"
                        + TableCells.bytes(counts.path("sentBytes").asLong())
                : "-";
    }

    static Object colorStatus(String status) {
        return switch (status) {
            case "online" -> AnsiColor.GREEN.of(status);
            case "suspect", "pending" -> AnsiColor.YELLOW.of(status);
            case "offline", "quarantined" -> AnsiColor.RED.of(status);
            default -> status;
        };
    }
}
