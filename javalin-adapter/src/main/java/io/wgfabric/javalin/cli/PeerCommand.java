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

/** {@code fabric peer}: the agent on this machine. */
@Command(
        name = "peer",
        description = "Run this machine as a peer.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric peer join --token TOKEN",
            "  fabric peer status",
        })
@Subcommands({
    AgentCommand.JoinMesh.class,
    AgentCommand.Run.class,
    PeerCommand.Status.class,
    PeerCommand.Rotate.class,
    PeerCommand.Offer.class,
    PeerCommand.Exit.class,
    PeerCommand.Names.class,
    PeerCommand.LeaveMesh.class
})
final class PeerCommand {

    /** The options of all subcommands: the folder with the node's files, and the terminal to print to. */
    static final class Place {
        @Spec(Spec.Target.MIXEE)
        private @Nullable CommandSpec spec;

        @Option(
                names = "--data",
                paramLabel = "DIR",
                description = "The node's folder (env FABRIC_DATA, else /var/lib/fabric).")
        private @Nullable Path data;

        NodeStore store() {
            return new NodeStore(ClientOptions.dataFolder(data));
        }

        void read(PlainLine line) {
            data = line.take("--data").map(Path::of).orElse(null);
        }

        PrintWriter out() {
            return spec == null
                    ? FabricCommand.writer(System.out)
                    : spec.commandLine().getOut();
        }

        PrintWriter err() {
            return spec == null
                    ? FabricCommand.writer(System.err)
                    : spec.commandLine().getErr();
        }

        /** Prints what a long command waits for. */
        void progress(String line) {
            Logs.say(err(), Level.INFO, "", line, null);
        }
    }

    @Command(
            name = "status",
            description = "This node and its pairs, as they are on this machine; asks no manager.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric peer status -o json")
    static final class Status implements Callable<Integer> {
        @Mixin
        private Place place = new Place();

        @Mixin
        private Printer printer = new Printer();

        private @Nullable NodeStore running;

        /**
         * Shows the node of this process, whatever the options name.
         *
         * @return false for other output than a table, whose library an agent would keep in memory for good
         */
        boolean of(NodeStore store) {
            running = store;
            return printer.isTable();
        }

        @Override
        public Integer call() throws IOException {
            LocalStatus status =
                    LocalStatus.read(running == null ? place.store() : running).withRoundTrips();
            printer.printValue(status, () -> text(status, Instant.now(), printer.isWide()));
            return 0;
        }

        static String text(LocalStatus status, Instant now) {
            return text(status, now, false);
        }

        private static String text(LocalStatus status, Instant now, boolean wide) {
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
                        peer.lastHandshake() == null ? "-" : age(Duration.between(peer.lastHandshake(), now)),
                        Cells.bytes(peer.receivedBytes()) + "/" + Cells.bytes(peer.sentBytes()),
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

        /** Returns the age of the last handshake as text. */
        private static String age(Duration since) {
            long seconds = Math.max(0, since.toSeconds());
            return seconds < 1000 ? seconds + "s" : seconds < 60_000 ? seconds / 60 + "m" : seconds / 3600 + "h";
        }
    }

    @Command(
            name = "rotate",
            description = "Give this node new WireGuard keys, without losing a packet.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric peer rotate")
    static final class Rotate implements Callable<Integer> {
        @Mixin
        private Place place = new Place();

        @Override
        public Integer call() throws IOException {
            NodeStore store = place.store();
            NodeStore.Identity identity = store.identity();
            NodeClientFactory.of(store).call("POST", "/v1/nodes/" + identity.node() + "/rotate", null, String.class);
            place.out().println("The rotation of " + identity.name() + "'s keys has begun.");
            place.out().flush();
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
    static final class Offer implements Callable<Integer> {
        @Mixin
        private Place place = new Place();

        @Parameters(
                paramLabel = "NETWORK",
                split = ",",
                description =
                        "These, and no others, from now on; 'hub' for what goes between other nodes, 'none' for none.")
        private List<String> networks = List.of();

        @Option(names = "--withdraw", description = "Also take back what is approved and not named here.")
        private boolean withdraw;

        @Override
        public Integer call() throws IOException {
            // A manager offers networks as any node does, for instance to be the exit of its devices.
            NodeStore ofManager = ManagerClients.nodeStore(place.store().directory());
            NodeStore store = ofManager.hasJoined() ? ofManager : place.store();
            NodeStore.Identity identity = store.identity();
            boolean hub = networks.contains("hub");
            List<String> behind = NodeCommand.networks(networks).stream()
                    .filter(network -> !network.equals("hub"))
                    .toList();
            List<String> offered = new ArrayList<>(behind);
            if (hub) {
                LocalStatus.netmap(store, identity).pools().forEach(pool -> offered.add(pool.toString()));
            }
            if (!withdraw && !offered.isEmpty()) {
                requireAllApproved(store, identity, offered);
            }
            ApiRequests.SetRoutesRequest body = new ApiRequests.SetRoutesRequest(
                    offered.stream().map(Prefix::parse).toList());
            NodeClientFactory.of(store)
                    .call("PUT", "/v1/nodes/" + identity.node() + "/offered-routes", body, String.class);
            store.hostSettings().saveAdvertisedRoutes(body.networks());
            if (offered.isEmpty()) {
                place.out().println(identity.name() + " offers no network.");
            }
            if (!behind.isEmpty()) {
                place.out()
                        .println(identity.name() + " offers " + String.join(", ", behind)
                                + "; an operator approves it: fabric node routes " + identity.name() + " --approve "
                                + String.join(",", behind));
            }
            if (hub) {
                place.out()
                        .println(identity.name() + " offers to forward for others; an operator makes it a hub:"
                                + " fabric node hub " + identity.name());
            }
            place.out().flush();
            return 0;
        }

        /**
         * Requires that every approved network is still offered. Others send to it through this machine, and would do
         * so in the clear as soon as it is withdrawn.
         */
        private static void requireAllApproved(NodeStore store, NodeStore.Identity identity, List<String> offered)
                throws IOException {
            List<String> lost = LocalStatus.netmap(store, identity)
                    .member(identity.node())
                    .flatMap(self -> Optional.ofNullable(self.routes()))
                    .orElse(List.of())
                    .stream()
                    .map(Prefix::toString)
                    .filter(approved -> !offered.contains(approved))
                    .toList();
            if (!lost.isEmpty()) {
                throw new IOException("others reach " + String.join(", ", lost)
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
    static final class Exit implements Callable<Integer> {
        @Mixin
        private Place place = new Place();

        @Parameters(
                paramLabel = "NODE",
                description = "The id or name of a node that offers 0.0.0.0/0 or ::/0 and is approved; 'off' for none.")
        private String node = "";

        @Override
        public Integer call() throws IOException {
            NodeStore store = place.store();
            if (node.equals("off")) {
                ExitNodeSelector.clear(store);
                place.out().println("This machine uses its own way to the internet.");
            } else {
                place.out()
                        .println("This machine reaches the internet through "
                                + ExitNodeSelector.select(store, node).name()
                                + ", or not at all; 'fabric peer exit off' ends that.");
            }
            place.out().flush();
            return 0;
        }
    }

    @Command(
            name = "names",
            description = "Say whether the names of all nodes stand in this machine's /etc/hosts.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric peer names off")
    static final class Names implements Callable<Integer> {
        @Mixin
        private Place place = new Place();

        @Parameters(paramLabel = "on|off", description = "On, unless somebody has said 'off' here.")
        private String wanted = "";

        @Override
        public Integer call() throws IOException {
            if (!wanted.equals("on") && !wanted.equals("off")) {
                throw new IllegalArgumentException("it is on or off");
            }
            place.store().hostSettings().saveDnsEnabled(wanted.equals("on"));
            place.out()
                    .println("The agent " + (wanted.equals("on") ? "keeps" : "takes") + " the names of nodes "
                            + (wanted.equals("on") ? "in" : "out of") + " /etc/hosts.");
            place.out().flush();
            return 0;
        }
    }

    @Command(
            name = "leave",
            description = "Leave the fabric for good: the tunnel goes down and the node's folder is erased.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric peer leave", "  fabric peer leave --force    when the managers are gone"})
    static final class LeaveMesh implements Callable<Integer> {
        @Mixin
        private Place place = new Place();

        @Mixin
        private Confirmation confirmation = new Confirmation();

        @Option(
                names = "--force",
                description =
                        "Ask no manager; the agent must be stopped. The cluster keeps the node until it is removed there.")
        private boolean force;

        @Override
        public Integer call() throws IOException {
            NodeStore store = place.store();
            NodeName left = store.identity().name();
            confirmation.require("Leave the cluster and erase " + store.directory() + "?");
            if (force) {
                leaveAlone(store);
            } else {
                leave(store);
            }
            place.out()
                    .println("Node " + left + " has left"
                            + (force ? "; where its cluster lives on: fabric node remove " + left : "."));
            place.out().flush();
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

        private static void leaveAlone(NodeStore store) throws IOException {
            if (CommandServer.listens(store.directory())) {
                throw new IOException(
                        "the agent runs, and would bring the tunnel up again; stop it first: systemctl stop fabric-agent");
            }
            LeaveClient.tearDown(store);
            store.erase();
        }
    }
}
