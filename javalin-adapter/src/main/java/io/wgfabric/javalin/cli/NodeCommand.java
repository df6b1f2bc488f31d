package io.wgfabric.javalin.cli;

import static io.wgfabric.javalin.cli.ClientOptions.encode;

import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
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
        description = "List the nodes of the cluster and act on them.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric node list                       who is there",
            "  fabric node quarantine web-1 --reason \"laptop lost\"",
        })
@Subcommands({
    NodeCommand.ListCommand.class,
    NodeCommand.ShowCommand.class,
    NodeCommand.ApproveCommand.class,
    NodeCommand.QuarantineCommand.class,
    NodeCommand.ReleaseCommand.class,
    NodeCommand.RotateCommand.class,
    NodeCommand.RenewCommand.class,
    NodeCommand.RenameCommand.class,
    NodeCommand.TagCommand.class,
    NodeCommand.HubCommand.class,
    NodeCommand.RoutesCommand.class,
    NodeCommand.RemoveCommand.class
})
final class NodeCommand {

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

        @Option(names = "--all", description = "Also those that were removed in the last 30 days.")
        private boolean all;

        @Option(
                names = {"-q", "--quiet"},
                description = "Only the names, one in each line.")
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
            description = "Show all that is known of one node.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node show web-1", "  fabric node show web-1 -o json"})
    static final class ShowCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Its id or name.")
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
            description = "Let a node in that waits for approval.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node approve web-1")
    static final class ApproveCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Its id or name.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("POST", node, "/approve", null);
            printer.print(row, () -> "Node " + name(row) + " is approved.\n");
            return 0;
        }
    }

    @Command(
            name = "quarantine",
            description = "Cut a node off: its key goes from every other node's interface.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric node quarantine web-1 --reason \"laptop lost\"",
                "  fabric node quarantine web-1 --reason \"odd traffic\" --for 2h",
            })
    static final class QuarantineCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Its id or name.")
        private String node = "";

        @Option(names = "--reason", required = true, paramLabel = "TEXT", description = "Why, for the others.")
        private String reason = "";

        @Option(
                names = "--for",
                paramLabel = "TIME",
                converter = TimeFormat.DurationConverter.class,
                description = "It ends by itself after 90s, 15m, 2h, 7d; only by 'fabric node release' if left out.")
        private @Nullable Duration duration;

        @Override
        public Integer call() throws IOException {
            ApiRequests.QuarantineRequest body =
                    new ApiRequests.QuarantineRequest(reason, duration == null ? null : duration.toSeconds());
            JsonNode row = call("POST", node, "/quarantine", body);
            String until =
                    duration == null ? "" : " until " + row.path("statusUntil").asString();
            printer.print(row, () -> "Node " + name(row) + " is quarantined" + until + ": " + reason + "\n");
            return 0;
        }
    }

    @Command(
            name = "release",
            description = "End a node's quarantine.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node release web-1")
    static final class ReleaseCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Its id or name.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("POST", node, "/release", null);
            printer.print(row, () -> "Node " + name(row) + " is released.\n");
            return 0;
        }
    }

    @Command(
            name = "rotate",
            description = "Give a node new WireGuard keys, without a lost packet.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node rotate web-1")
    static final class RotateCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Its id or name.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("POST", node, "/rotate", null);
            printer.print(
                    row,
                    () -> "The rotation of node " + name(row) + " has begun; 'fabric node show " + name(row)
                            + "' tells its phase.\n");
            return 0;
        }
    }

    @Command(
            name = "renew",
            description = "Let nodes back in that were away for so long that their certificates cannot be renewed any"
                    + " more. They keep their names and addresses.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node renew web-1", "  fabric node renew --all    after a season without managers"})
    static final class RenewCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                arity = "0..*",
                description = "Ids or names.")
        private List<String> nodes = List.of();

        @Option(names = "--all", description = "All peers that are offline.")
        private boolean all;

        @Override
        public Integer call() throws IOException {
            if (all != nodes.isEmpty()) {
                throw new IllegalArgumentException("name the nodes, or give --all");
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
                    ? "No peer is offline.\n"
                    : renewed.valueStream()
                            .map(row -> "Node " + name(row) + " is back once its agent runs.\n")
                            .collect(Collectors.joining());
        }
    }

    @Command(
            name = "rename",
            description = "Give a node another name. Its addresses stay, also those that are reserved for it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node rename web-1 web-old")
    static final class RenameCommand extends NodeSubcommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Its id or name.")
        private String node = "";

        @Parameters(index = "1", paramLabel = "NEW", description = "Its name from now on.")
        private String name = "";

        @Override
        public Integer call() throws IOException {
            NodeName newName = new NodeName(name);
            JsonNode row = call("PUT", node, "/name", new ApiRequests.RenameNodeRequest(newName));
            printer.print(row, () -> "Node " + node + " is named " + newName + " now.\n");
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
            description = "Show a node's tags, or change them. Access policies go by them.",
            preprocessor = TagRemovalPreprocessor.class,
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node tag web-1", "  fabric node tag web-1 +web -test"})
    static final class TagCommand extends NodeSubcommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Its id or name.")
        private String node = "";

        @Parameters(index = "1..*", paramLabel = "+TAG|-TAG", description = "Give it this one, or take this one away.")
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
                        throw new IllegalArgumentException("'" + tag + "': write +TAG to give node " + node
                                + " a tag, and -TAG to take away one that it has");
                    }
                }
                row = call("PUT", node, "/tags", new ApiRequests.SetTagsRequest(tags));
            }
            JsonNode result = row;
            printer.print(
                    result,
                    () -> "Node " + name(result) + " has the tags " + TableCells.join(result.path("tags")) + ".\n");
            return 0;
        }
    }

    @Command(
            name = "hub",
            description = "Let a node forward between nodes that have no tunnel with each other. Managers do so unless"
                    + " they are told not to.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node hub gw-1", "  fabric node hub m3 --off"})
    static final class HubCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Its id or name.")
        private String node = "";

        @Option(names = "--off", description = "It shall forward nothing.")
        private boolean off;

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("PUT", node, "/hub", new ApiRequests.SetHubRequest(!off));
            printer.print(row, () -> "Node " + name(row) + (off ? " is no hub.\n" : " is a hub.\n"));
            return 0;
        }
    }

    @Command(
            name = "routes",
            description =
                    "Show the networks behind a node, or say which of those that it offers the others send to it.",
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
                description = "Its id or name.")
        private String node = "";

        @Option(
                names = "--approve",
                paramLabel = "NETWORK",
                split = ",",
                description = "These, and no others, from now on; 'none' for none.")
        private @Nullable List<String> approved;

        @Option(
                names = "--same-site",
                description = "Another node leads to the same machines; this one takes over when that fails.")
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
            TextTable table = new TextTable("NETWORK", "APPROVED");
            for (JsonNode subnet : row.path("offeredRoutes")) {
                table.row(
                        subnet.asString(),
                        standby.contains(subnet.asString())
                                ? "yes, stands by"
                                : approvedRoutes.contains(subnet.asString()) ? "yes" : "no");
            }
            return table.toString();
        }
    }

    /** Returns an empty list if the only value is {@code none}, and otherwise the values. */
    static List<String> noneToEmpty(List<String> values) {
        return values.equals(List.of("none")) ? List.of() : values;
    }

    @Command(
            name = "remove",
            aliases = "rm",
            description = "Take a node out of the cluster for good, and revoke the join token that it came with.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric node remove web-1",
                "  fabric node remove web-1 --reason \"disk died\" --yes",
                "  fabric node remove web-1 --keep-token"
            })
    static final class RemoveCommand extends NodeSubcommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                description = "Its id or name.")
        private String node = "";

        @Option(names = "--reason", paramLabel = "TEXT", description = "Why, for the others.")
        private @Nullable String reason;

        @Option(
                names = "--keep-token",
                description = "Let its join token go on admitting others, and this machine if it still has it.")
        private boolean keepToken;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            confirmation.require("Remove node " + node + " for good?");
            String query = "?keep-token=" + keepToken + (reason == null ? "" : "&reason=" + encode(reason));
            JsonNode response = call("DELETE", node, query, null);
            printer.print(
                    response,
                    () -> "Node " + node + " is removed"
                            + (keepToken ? ".\n" : ", and the token that it joined with admits nobody any more.\n"));
            return 0;
        }
    }

    private static String name(JsonNode row) {
        return row.path("name").asString();
    }

    private static final List<String> WIDE_COLUMNS = List.of(
            "SINCE", "CAUSE", "VERSION", "BACKEND", "PEERS", "FROM", "APPLIED", "TAGS", "JOINED", "RECEIVED/SENT");

    static String table(JsonNode nodes, boolean wide) {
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
