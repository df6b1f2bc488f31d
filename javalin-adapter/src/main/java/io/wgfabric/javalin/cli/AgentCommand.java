package io.wgfabric.javalin.cli;

import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Address;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Role;
import io.wgfabric.core.wire.JoinResponse;
import io.wgfabric.javalin.cli.PeerCommand.Place;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.logging.Level;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A command that runs an agent: {@code fabric peer join} or {@code fabric peer run}. The tunnel waits for these two, and
 * picocli takes a quarter of their first thread's time. So a {@linkplain PlainLine plain line} is read here, and picocli
 * gets only the others: help, mistakes and rare options.
 */
abstract class AgentCommand implements Callable<Integer> {
    @Mixin
    Place place = new Place();

    @Mixin
    LogOptions log = new LogOptions();

    @Mixin
    AgentOptions agent = new AgentOptions();

    @Mixin
    ManagerOption managers = new ManagerOption();

    /**
     * Takes this command's options from a line, as picocli would.
     *
     * @throws IllegalArgumentException if one is missing or malformed
     */
    void read(PlainLine line) {
        place.read(line);
        log.read(line);
        agent.read(line);
        managers.read(line);
    }

    /**
     * Returns the command with its options set; empty if the line is for picocli.
     *
     * @param words all that follow {@code fabric peer}, at least one
     */
    static Optional<AgentCommand> of(List<String> words, Map<String, String> environment) {
        AgentCommand command = switch (words.get(0)) {
            case "join" -> new JoinMesh();
            case "run" -> new Run();
            default -> null;
        };
        if (command == null) {
            return Optional.empty();
        }
        try {
            PlainLine line = new PlainLine(words.subList(1, words.size()), environment);
            command.read(line);
            return line.isRead() ? Optional.of(command) : Optional.empty();
        } catch (IllegalArgumentException e) {
            // Picocli says what is wrong, or understands the line.
            return Optional.empty();
        }
    }

    /**
     * Runs this command as all that this process does, and returns its exit status.
     *
     * @param name the words by which a message names it
     */
    int run(String name) {
        Logs.configure(Level.INFO, false);
        try {
            return call();
        } catch (Exception e) {
            return FabricCommand.failed(e, place.err(), name, false);
        }
    }

    @Command(
            name = "join",
            description = "Join with a token, bring the tunnel up, and keep it as the managers want it.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric peer join --token TOKEN",
                "  fabric peer join --token TOKEN --name web-1 --interface wg7",
            })
    static final class JoinMesh extends AgentCommand {
        @Option(
                names = "--token",
                required = true,
                paramLabel = "TOKEN",
                defaultValue = "${env:FABRIC_TOKEN}",
                description = "What 'fabric token create --role peer' printed. In the environment, as FABRIC_TOKEN,"
                        + " it stays out of the list of processes.")
        private String token = "";

        @Option(names = "--name", paramLabel = "NAME", description = "The node's name; the host's if left out.")
        private @Nullable String name;

        @Option(
                names = "--interface",
                paramLabel = "NAME",
                description = "The WireGuard interface; ${DEFAULT-VALUE} if left out.")
        private String interfaceName = "wgf0";

        @Option(
                names = "--advertise",
                paramLabel = "HOST",
                description = "Where other nodes reach this one; its own addresses if left out.")
        private @Nullable String advertise;

        @Option(
                names = "--wireguard-port",
                paramLabel = "PORT",
                description = "WireGuard, UDP; ${DEFAULT-VALUE} if left out.")
        private int wireguardPort = 51_820;

        @Option(
                names = "--spare-port",
                paramLabel = "PORT",
                description = "WireGuard while keys rotate, UDP; the one after --wireguard-port if left out.")
        private @Nullable Integer sparePort;

        @Mixin
        private ExitOption exit = new ExitOption();

        @Override
        void read(PlainLine line) {
            super.read(line);
            token = line.take("--token", "FABRIC_TOKEN").orElseThrow(IllegalArgumentException::new);
            name = line.take("--name").orElse(null);
            interfaceName = line.take("--interface").orElse(interfaceName);
            advertise = line.take("--advertise").orElse(null);
            wireguardPort = line.take("--wireguard-port").map(Integer::valueOf).orElse(wireguardPort);
            sparePort = line.take("--spare-port").map(Integer::valueOf).orElse(null);
        }

        @Override
        public Integer call() throws IOException, InterruptedException {
            log.apply();
            NodeStore store = place.store();
            int nextPort = wireguardPort == 65_535 ? wireguardPort - 1 : wireguardPort + 1;
            JoinResponse answer = JoinClient.join(
                    store,
                    new JoinClient.JoinOptions(
                            token,
                            Role.PEER,
                            new NodeName(name == null ? HostName.asNodeName("peer") : name),
                            interfaceName,
                            wireguardPort,
                            sparePort == null ? nextPort : sparePort,
                            advertise,
                            null,
                            managers.texts()),
                    place::progress);
            PrintWriter out = place.out();
            out.print(joined(answer));
            out.flush();
            return exit.isGiven()
                    ? 0
                    : agent.serve(store, List.of(), answer.node().ephemeral(), out);
        }

        private String joined(JoinResponse answer) {
            String name = answer.node().name().text();
            return "Joined cluster " + answer.cluster() + " as " + name + " with "
                    + answer.node().addresses().stream().map(Address::toString).collect(Collectors.joining(" and "))
                    + " on " + interfaceName + ".\n"
                    + (answer.node().isPending()
                            ? "It waits for approval, and goes on by itself then; an operator runs: fabric node approve "
                                    + name + "\n"
                            : "");
        }
    }

    @Command(
            name = "run",
            description = "Start the agent of this machine again; the tunnel comes up without any manager.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric peer run --data /srv/fabric",
                "  fabric peer run --manager m9.example.net   when those that it knows are gone",
            })
    static final class Run extends AgentCommand {
        @Override
        public Integer call() throws IOException, InterruptedException {
            log.apply();
            NodeStore store = place.store();
            NodeStore.Identity identity = store.identity();
            place.out().println("Node " + identity.name() + " starts again on " + identity.interfaceName() + ".");
            place.out().flush();
            return agent.serve(store, managers.texts(), false, place.out());
        }
    }
}
