package io.wgfabric.javalin.cli;

import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.ExitNodeSelector;
import io.wgfabric.agent.LeaveClient;
import io.wgfabric.agent.LocalStatus;
import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Address;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.wire.ApiRequests;
import io.wgfabric.manager.server.ManagerClients;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.logging.Level;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code fabric peer}, which runs and configures the agent on this host. */
@Command(
        name = "peer",
        description = "Run this machine as a peer.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric peer join --token TOKEN",
            "  fabric peer status",
        })
@Subcommands({
    AgentCommand.JoinCommand.class,
    AgentCommand.RunCommand.class,
    PeerCommand.StatusCommand.class,
    PeerCommand.RotateCommand.class,
    PeerCommand.AdvertiseCommand.class,
    PeerCommand.ExitNodeCommand.class,
    PeerCommand.HostsFileCommand.class,
    PeerCommand.LeaveCommand.class
})
final class PeerCommand {

    /** Options and output streams shared by the commands that act on the local node's data directory. */
    static final class LocalNodeOptions {
        @Spec(Spec.Target.MIXEE)
        private @Nullable CommandSpec spec;

        @Option(
                names = "--data",
                paramLabel = "DIR",
                description = "The node's folder (env FABRIC_DATA, else /var/lib/fabric).")
        private @Nullable Path dataDir;

        NodeStore store() {
            return new NodeStore(ClientOptions.resolveDataDir(dataDir));
        }

        void readOptions(FastArgParser parser) {
            dataDir = parser.consume("--data").map(Path::of).orElse(null);
        }

        PrintWriter out() {
            return spec == null
                    ? FabricCommand.utf8Writer(System.out)
                    : spec.commandLine().getOut();
        }

        PrintWriter err() {
            return spec == null
                    ? FabricCommand.utf8Writer(System.err)
                    : spec.commandLine().getErr();
        }

        /** Prints a progress message to standard error. */
        void progress(String message) {
            ConsoleLogging.printMessage(err(), Level.INFO, "", message, null);
        }
    }

    @Command(
            name = "status",
            description = "This node and its pairs, as they are on this machine; asks no manager.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric peer status -o json")
    static final class StatusCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Mixin
        private OutputPrinter printer = new OutputPrinter();

        private @Nullable NodeStore runningNode;

        /**
         * Makes this command report on the node that runs in this process, regardless of its options.
         *
         * @return false unless the output is a table, because an agent would retain the serialization library in memory
         */
        boolean bindTo(NodeStore store) {
            runningNode = store;
            return printer.isTable();
        }

        @Override
        public Integer call() throws IOException {
            LocalStatus status = LocalStatus.read(runningNode == null ? nodeOptions.store() : runningNode)
                    .withRoundTrips();
            printer.printValue(status, () -> format(status, Instant.now(), printer.isWide()));
            return 0;
        }

        static String format(LocalStatus status, Instant now) {
            return format(status, now, false);
        }

        private static String format(LocalStatus status, Instant now, boolean wide) {
            StringBuilder out = new StringBuilder();
            out.append("Node ")
                    .append(status.name())
                    .append(" (")
                    .append(status.node())
                    .append("), role ");
            out.append(status.role().text())
                    .append(", cluster ")
                    .append(status.cluster())
                    .append('\n');
            out.append("Interface ").append(status.interfaceName()).append(status.up() ? " is up" : " is DOWN");
            out.append(" (").append(status.backend()).append("), ");
            out.append(status.addresses().stream().map(Address::toString).collect(Collectors.joining(", ")));
            out.append(", revision ").append(status.revision()).append("\n\n");
            List<String> header =
                    new ArrayList<>(List.of("PEER", "ADDRESS", "PATH", "ENDPOINT", "AGE", "IN/OUT", "RTT"));
            if (wide) {
                header.addAll(List.of("ID", "ROLE", "PLANE", "ADDRESSES"));
            }
            TextTable table = TextTable.of(header);
            for (LocalStatus.PeerStatus peer : status.peers().stream()
                    .sorted(Comparator.comparing(each -> each.name().text()))
                    .toList()) {
                List<Object> row = new ArrayList<>(List.of(
                        peer.name(),
                        peer.addresses().isEmpty() ? "-" : peer.addresses().get(0),
                        peer.via() == null ? "direct" : "via " + peer.via(),
                        peer.endpoint() == null ? "-" : peer.endpoint(),
                        peer.lastHandshake() == null ? "-" : formatAge(Duration.between(peer.lastHandshake(), now)),
                        TableCells.bytes(peer.receivedBytes()) + "/" + TableCells.bytes(peer.sentBytes()),
                        peer.roundTripMillis() == null
                                ? "-"
                                : String.format(Locale.ROOT, "%.1fms", peer.roundTripMillis())));
                if (wide) {
                    row.addAll(List.of(
                            peer.node(),
                            peer.role().text(),
                            peer.plane().name().toLowerCase(Locale.ROOT),
                            peer.addresses().stream().map(Address::toString).collect(Collectors.joining(","))));
                }
                table.row(row);
            }
            out.append(table);
            LocalStatus.ExitNodeStatus exit = status.exit();
            if (exit != null) {
                out.append("\nExit node ").append(exit.name() == null ? exit.node() : exit.name());
                out.append(
                        exit.carries().isEmpty()
                                ? " is not reached: nothing leaves for the internet before it is, or 'fabric peer exit off'\n"
                                : " carries "
                                        + exit.carries().stream()
                                                .map(Prefix::toString)
                                                .collect(Collectors.joining(" and "))
                                        + '\n');
            }
            for (String warning : status.warnings()) {
                out.append("\nWARNING: ").append(warning).append('\n');
            }
            return out.toString();
        }

        /** Formats the age of the last handshake. */
        private static String formatAge(Duration elapsed) {
            long seconds = Math.max(0, elapsed.toSeconds());
            return seconds < 1000 ? seconds + "s" : seconds < 60_000 ? seconds / 60 + "m" : seconds / 3600 + "h";
        }
    }

    @Command(
            name = "rotate",
            description = "Give this node new WireGuard keys, without losing a packet.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric peer rotate")
    static final class RotateCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Override
        public Integer call() throws IOException {
            NodeStore store = nodeOptions.store();
            NodeStore.Identity identity = store.identity();
            NodeClientFactory.of(store).call("POST", "/v1/nodes/" + identity.node() + "/rotate", null, String.class);
            nodeOptions.out().println("The rotation of " + identity.name() + "'s keys has begun.");
            nodeOptions.out().flush();
            return 0;
        }
    }

    @Command(
            name = "offer",
            description =
                    "Offer to forward to networks behind this machine, or between other nodes. It does neither before"
                            + " an operator wants it, with 'fabric node routes' or 'fabric node hub'.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric peer offer 192.168.7.0/24",
                "  fabric peer offer 0.0.0.0/0,::/0       as an exit node to the internet",
                "  fabric peer offer 192.168.7.0/24,hub   and as a hub",
                "  fabric peer offer 10.1.0.0/16 --withdraw   and nothing of before",
                "  fabric peer offer none",
            })
    static final class AdvertiseCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Parameters(
                paramLabel = "NETWORK",
                split = ",",
                description =
                        "These, and no others, from now on; 'hub' for what goes between other nodes, 'none' for none.")
        private List<String> routes = List.of();

        @Option(names = "--withdraw", description = "Also take back what is approved and not named here.")
        private boolean withdraw;

        @Override
        public Integer call() throws IOException {
            // A manager can advertise routes like any node, for example as the exit node for its devices.
            NodeStore managerStore =
                    ManagerClients.nodeStore(nodeOptions.store().directory());
            NodeStore store = managerStore.hasJoined() ? managerStore : nodeOptions.store();
            NodeStore.Identity identity = store.identity();
            boolean hub = routes.contains("hub");
            List<String> subnets = NodeCommand.noneToEmpty(routes).stream()
                    .filter(route -> !route.equals("hub"))
                    .toList();
            List<String> advertised = new ArrayList<>(subnets);
            if (hub) {
                LocalStatus.netmap(store, identity).pools().forEach(pool -> advertised.add(pool.toString()));
            }
            if (!withdraw && !advertised.isEmpty()) {
                requireApprovedRoutesRetained(store, identity, advertised);
            }
            ApiRequests.SetRoutesRequest body = new ApiRequests.SetRoutesRequest(
                    advertised.stream().map(Prefix::parse).toList());
            NodeClientFactory.of(store)
                    .call("PUT", "/v1/nodes/" + identity.node() + "/offered-routes", body, String.class);
            store.hostSettings().saveAdvertisedRoutes(body.networks());
            if (advertised.isEmpty()) {
                nodeOptions.out().println(identity.name() + " offers no network.");
            }
            if (!subnets.isEmpty()) {
                nodeOptions
                        .out()
                        .println(identity.name() + " offers " + String.join(", ", subnets)
                                + "; an operator approves it: fabric node routes " + identity.name() + " --approve "
                                + String.join(",", subnets));
            }
            if (hub) {
                nodeOptions
                        .out()
                        .println(identity.name() + " offers to forward for others; an operator makes it a hub:"
                                + " fabric node hub " + identity.name());
            }
            nodeOptions.out().flush();
            return 0;
        }

        /**
         * Requires that every approved route is still advertised. Other nodes route that traffic through this host, and
         * would send it unencrypted once the route is withdrawn.
         */
        private static void requireApprovedRoutesRetained(
                NodeStore store, NodeStore.Identity identity, List<String> advertised) throws IOException {
            List<String> withdrawn = LocalStatus.netmap(store, identity)
                    .member(identity.node())
                    .flatMap(self -> Optional.ofNullable(self.routes()))
                    .orElse(List.of())
                    .stream()
                    .map(Prefix::toString)
                    .filter(approved -> !advertised.contains(approved))
                    .toList();
            if (!withdrawn.isEmpty()) {
                throw new IOException("others reach " + String.join(", ", withdrawn)
                        + " through this machine: name it too, or add --withdraw to end that");
            }
        }
    }

    @Command(
            name = "exit",
            description =
                    "Send what this machine has no nearer way for through an exit node. While that node is not reached,"
                            + " nothing leaves for the internet by another way.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric peer exit gw-1", "  fabric peer exit off"})
    static final class ExitNodeCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Parameters(
                paramLabel = "NODE",
                description = "The id or name of a node that offers 0.0.0.0/0 or ::/0 and is approved; 'off' for none.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            NodeStore store = nodeOptions.store();
            if (node.equals("off")) {
                ExitNodeSelector.clear(store);
                nodeOptions.out().println("This machine uses its own way to the internet.");
            } else {
                nodeOptions
                        .out()
                        .println("This machine reaches the internet through "
                                + ExitNodeSelector.select(store, node).name()
                                + ", or not at all; 'fabric peer exit off' ends that.");
            }
            nodeOptions.out().flush();
            return 0;
        }
    }

    @Command(
            name = "names",
            description = "Say whether the names of all nodes stand in this machine's /etc/hosts.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric peer names off")
    static final class HostsFileCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Parameters(paramLabel = "on|off", description = "On, unless somebody has said 'off' here.")
        private String setting = "";

        @Override
        public Integer call() throws IOException {
            if (!setting.equals("on") && !setting.equals("off")) {
                throw new IllegalArgumentException("it is on or off");
            }
            nodeOptions.store().hostSettings().saveDnsEnabled(setting.equals("on"));
            nodeOptions
                    .out()
                    .println("The agent " + (setting.equals("on") ? "keeps" : "takes") + " the names of nodes "
                            + (setting.equals("on") ? "in" : "out of") + " /etc/hosts.");
            nodeOptions.out().flush();
            return 0;
        }
    }

    @Command(
            name = "leave",
            description = "Leave the fabric for good: the tunnel goes down and the node's folder is erased.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric peer leave", "  fabric peer leave --force    when the managers are gone"})
    static final class LeaveCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Option(
                names = "--force",
                description =
                        "Ask no manager; the agent must be stopped. The cluster keeps the node until it is removed there.")
        private boolean force;

        @Override
        public Integer call() throws IOException {
            NodeStore store = nodeOptions.store();
            NodeName nodeName = store.identity().name();
            confirmation.require("Leave the cluster and erase " + store.directory() + "?");
            if (force) {
                forceLeave(store);
            } else {
                leave(store);
            }
            nodeOptions
                    .out()
                    .println("Node " + nodeName + " has left"
                            + (force ? "; where its cluster lives on: fabric node remove " + nodeName : "."));
            nodeOptions.out().flush();
            return 0;
        }

        private static void leave(NodeStore store) throws IOException {
            try {
                LeaveClient.leave(store);
            } catch (ControlException e) {
                if (e.status() != ControlException.UNREACHABLE) {
                    throw e;
                }
                throw new IOException(
                        e.getMessage() + "; if the managers are gone for good, stop the agent and add --force", e);
            }
        }

        private static void forceLeave(NodeStore store) throws IOException {
            if (CommandServer.isListening(store.directory())) {
                throw new IOException(
                        "the agent runs, and would bring the tunnel up again; stop it first: systemctl stop fabric-agent");
            }
            LeaveClient.tearDown(store);
            store.erase();
        }
    }
}
