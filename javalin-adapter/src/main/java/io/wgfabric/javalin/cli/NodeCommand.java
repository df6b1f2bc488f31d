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

/** {@code fabric node}: the members of the cluster. */
@Command(
        name = "node",
        description = "List the nodes of the cluster and act on them.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric node list                       who is there",
            "  fabric node quarantine web-1 --reason \"laptop lost\"",
        })
@Subcommands({
    NodeCommand.ListNodes.class,
    NodeCommand.Show.class,
    NodeCommand.Approve.class,
    NodeCommand.Quarantine.class,
    NodeCommand.Release.class,
    NodeCommand.Rotate.class,
    NodeCommand.Renew.class,
    NodeCommand.Rename.class,
    NodeCommand.Tag.class,
    NodeCommand.Hub.class,
    NodeCommand.Routes.class,
    NodeCommand.Remove.class
})
final class NodeCommand {

    /** A command that asks the managers about nodes, or changes one. */
    abstract static class About extends Inquiry {
        JsonNode call(String method, String node, String action, @Nullable Object body) throws IOException {
            return managers.call(method, "/v1/nodes/" + encode(node) + action, body);
        }

        JsonNode list() throws IOException {
            return managers.list("/v1/nodes");
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List all nodes.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node list", "  fabric node list --watch", "  fabric node list -o wide"})
    static final class ListNodes extends Inquiry {
        @Mixin
        private Watching watching = new Watching();

        @Option(names = "--all", description = "Also those that were removed in the last 30 days.")
        private boolean all;

        @Option(
                names = {"-q", "--quiet"},
                description = "Only the names, one in each line.")
        private boolean quiet;

        @Override
        public Integer call() throws IOException {
            return watching.show(
                    printer,
                    () -> managers.list(all ? "/v1/nodes?all=true" : "/v1/nodes"),
                    nodes -> quiet ? names(nodes) : table(nodes, printer.isWide()));
        }

        private static String names(JsonNode nodes) {
            return Cells.byName(nodes).stream()
                    .map(node -> Cells.text(node, "name") + "\n")
                    .collect(Collectors.joining());
        }
    }

    @Command(
            name = "show",
            description = "Show all that is known of one node.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node show web-1", "  fabric node show web-1 -o json"})
    static final class Show extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            JsonNode found = call("GET", node, "?all=true", null);
            printer.print(found, () -> Yaml.of(found));
            return 0;
        }
    }

    @Command(
            name = "approve",
            description = "Let a node in that waits for approval.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node approve web-1")
    static final class Approve extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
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
    static final class Quarantine extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
        private String node = "";

        @Option(names = "--reason", required = true, paramLabel = "TEXT", description = "Why, for the others.")
        private String reason = "";

        @Option(
                names = "--for",
                paramLabel = "TIME",
                converter = HumanTime.Parser.class,
                description = "It ends by itself after 90s, 15m, 2h, 7d; only by 'fabric node release' if left out.")
        private @Nullable Duration period;

        @Override
        public Integer call() throws IOException {
            ApiRequests.QuarantineRequest body =
                    new ApiRequests.QuarantineRequest(reason, period == null ? null : period.toSeconds());
            JsonNode row = call("POST", node, "/quarantine", body);
            String until =
                    period == null ? "" : " until " + row.path("statusUntil").asString();
            printer.print(row, () -> "Node " + name(row) + " is quarantined" + until + ": " + reason + "\n");
            return 0;
        }
    }

    @Command(
            name = "release",
            description = "End a node's quarantine.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric node release web-1")
    static final class Release extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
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
    static final class Rotate extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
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
    static final class Renew extends About {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNames.class,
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
            for (String node : all ? offline() : nodes) {
                renewed.add(call("POST", node, "/renew", null));
            }
            printer.print(renewed, () -> text(renewed));
            return 0;
        }

        private List<String> offline() throws IOException {
            return list().valueStream()
                    .filter(node -> node.path("role").asString().equals("peer")
                            && node.path("status").asString().equals("offline"))
                    .map(node -> node.path("id").asString())
                    .toList();
        }

        private static String text(JsonNode renewed) {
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
    static final class Rename extends About {
        @Parameters(index = "0", paramLabel = "NODE", description = "Its id or name.")
        private String node = "";

        @Parameters(index = "1", paramLabel = "NEW", description = "Its name from now on.")
        private String name = "";

        @Override
        public Integer call() throws IOException {
            NodeName wanted = new NodeName(name);
            JsonNode row = call("PUT", node, "/name", new ApiRequests.RenameNodeRequest(wanted));
            printer.print(row, () -> "Node " + node + " is named " + wanted + " now.\n");
            return 0;
        }
    }

    /** Marks the tags to remove, which begin with a dash, since picocli would take them for options. */
    static final class Removals implements IParameterPreprocessor {
        /** The character that replaces the dash; no tag contains it. */
        static final String SIGN = " ";

        private static final Pattern REMOVAL = Pattern.compile("-[^-].*");
        private static final Set<String> OPTIONS = Set.of("-o", "-h", "-V");

        @Override
        @SuppressWarnings("JdkObsolete") // as picocli has it
        public boolean preprocess(
                Stack<String> arguments, CommandSpec command, ArgSpec argument, Map<String, Object> info) {
            arguments.replaceAll(each ->
                    REMOVAL.matcher(each).matches() && !OPTIONS.contains(each) ? SIGN + each.substring(1) : each);
            return false;
        }
    }

    @Command(
            name = "tag",
            description = "Show a node's tags, or change them. Access policies go by them.",
            preprocessor = Removals.class,
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node tag web-1", "  fabric node tag web-1 +web -test"})
    static final class Tag extends About {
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
                    String tag = change.replaceFirst("^[+" + Removals.SIGN + "]", "");
                    if (change.startsWith("+") && !tag.isEmpty()) {
                        tags.add(tag);
                    } else if (!change.startsWith(Removals.SIGN) || !tags.remove(tag)) {
                        throw new IllegalArgumentException("'" + tag + "': write +TAG to give node " + node
                                + " a tag, and -TAG to take away one that it has");
                    }
                }
                row = call("PUT", node, "/tags", new ApiRequests.SetTagsRequest(tags));
            }
            JsonNode now = row;
            printer.print(now, () -> "Node " + name(now) + " has the tags " + Cells.joined(now.path("tags")) + ".\n");
            return 0;
        }
    }

    @Command(
            name = "hub",
            description = "Let a node forward between nodes that have no tunnel with each other. Managers do so unless"
                    + " they are told not to.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric node hub gw-1", "  fabric node hub m3 --off"})
    static final class Hub extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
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
    static final class Routes extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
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
                            new ApiRequests.SetRoutesRequest(networks(approved).stream()
                                    .map(Prefix::parse)
                                    .toList()));
            printer.print(row, () -> routes(row));
            return 0;
        }

        private static String routes(JsonNode row) {
            Set<String> used = new HashSet<>();
            row.path("routes").valueStream().forEach(network -> used.add(network.asString()));
            Set<String> standby = row.path("standbyRoutes")
                    .valueStream()
                    .map(JsonNode::asString)
                    .collect(Collectors.toSet());
            TextTable table = new TextTable("NETWORK", "APPROVED");
            for (JsonNode network : row.path("offeredRoutes")) {
                table.row(
                        network.asString(),
                        standby.contains(network.asString())
                                ? "yes, stands by"
                                : used.contains(network.asString()) ? "yes" : "no");
            }
            return table.toString();
        }
    }

    /** @param named networks, or {@code none} alone */
    static List<String> networks(List<String> named) {
        return named.equals(List.of("none")) ? List.of() : named;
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
    static final class Remove extends About {
        @Parameters(paramLabel = "NODE", completionCandidates = NodeNames.class, description = "Its id or name.")
        private String node = "";

        @Option(names = "--reason", paramLabel = "TEXT", description = "Why, for the others.")
        private @Nullable String reason;

        @Option(
                names = "--keep-token",
                description = "Let its join token go on admitting others, and this machine if it still has it.")
        private boolean keepToken;

        @Mixin
        private Confirmation confirmation = new Confirmation();

        @Override
        public Integer call() throws IOException {
            confirmation.require("Remove node " + node + " for good?");
            String query = "?keep-token=" + keepToken + (reason == null ? "" : "&reason=" + encode(reason));
            JsonNode nothing = call("DELETE", node, query, null);
            printer.print(
                    nothing,
                    () -> "Node " + node + " is removed"
                            + (keepToken ? ".\n" : ", and the token that it joined with admits nobody any more.\n"));
            return 0;
        }
    }

    private static String name(JsonNode row) {
        return row.path("name").asString();
    }

    /** The additional columns of a wide table. */
    private static final List<String> MORE = List.of(
            "SINCE", "CAUSE", "VERSION", "BACKEND", "PEERS", "FROM", "APPLIED", "TAGS", "JOINED", "RECEIVED/SENT");

    static String table(JsonNode nodes, boolean wide) {
        Instant now = Instant.now();
        List<String> header =
                new ArrayList<>(List.of("ID", "NAME", "ROLE", "STATUS", "ADDRESSES", "LAST SEEN", "ROTATION"));
        if (wide) {
            header.addAll(MORE);
        }
        TextTable table = TextTable.of(header);
        for (JsonNode node : Cells.byName(nodes)) {
            List<Object> row = new ArrayList<>(List.of(
                    node.path("id").asString(),
                    name(node),
                    Cells.role(node),
                    status(node.path("status").asString()),
                    Cells.joined(node.path("addresses")),
                    HumanTime.relative(node.path("lastSeen").asString(""), now),
                    Cells.text(node, "rotation")));
            if (wide) {
                row.addAll(List.of(
                        HumanTime.relative(node.path("statusSince").asString(""), now),
                        Cells.text(node, "cause"),
                        Cells.text(node, "version"),
                        Cells.text(node, "backend"),
                        Cells.text(node, "peers"),
                        Cells.text(node, "from"),
                        Cells.text(node, "applied"),
                        Cells.joined(node.path("tags")),
                        HumanTime.relative(node.path("joined").asString(""), now),
                        transfer(node)));
            }
            table.row(row);
        }
        return table.toString();
    }

    /** Colours a status that needs attention, or that shows that none is needed. */
    static String transfer(JsonNode node) {
        JsonNode counts = node.path(node.has("device") ? "device" : "traffic");
        return counts.isObject()
                ? Cells.bytes(counts.path("receivedBytes").asLong()) + "/"
                        + Cells.bytes(counts.path("sentBytes").asLong())
                : "-";
    }

    static Object status(String status) {
        return switch (status) {
            case "online" -> Colour.GREEN.of(status);
            case "suspect", "pending" -> Colour.YELLOW.of(status);
            case "offline", "quarantined" -> Colour.RED.of(status);
            default -> status;
        };
    }
}
