package io.wgfabric.javalin.cli;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Command.SetMeshPolicy;
import io.wgfabric.api.Limits;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.Topology;
import io.wgfabric.core.TokenIssuer.IssuedToken;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.core.wire.TokenInfo;
import io.wgfabric.javalin.http.RestServer;
import io.wgfabric.manager.server.FabricServer;
import io.wgfabric.manager.server.InProcessAgentLauncher;
import io.wgfabric.manager.server.ManagerClients;
import io.wgfabric.manager.server.NativeCrypto;
import io.wgfabric.manager.server.ReplicatedLogFactory;
import io.wgfabric.manager.server.ServerEnvironment;
import io.wgfabric.manager.server.ServerSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code fabric server}: a manager on this machine. */
@Command(
        name = "server",
        description = "Run a manager on this machine.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric server init                     found a cluster on this machine",
            "  fabric server join --token TOKEN       add this machine as a manager",
        })
@Subcommands({
    ServerCommand.Init.class,
    ServerCommand.Join.class,
    ServerCommand.Run.class,
    RecoverCommand.class,
    ServerCommand.Erase.class,
    SealingCommands.Passphrase.class,
    SealingCommands.Rotate.class
})
final class ServerCommand {

    private static final Logger LOGGER = System.getLogger(ServerCommand.class.getName());

    /** The lifetime of the tokens that {@code init} prints. */
    private static final Duration FIRST_TTL = Duration.ofHours(24);

    static ServerEnvironment environment(PrintWriter err) {
        return environment(err, ReplicatedLogFactory::jgroups);
    }

    private static ServerEnvironment environment(PrintWriter err, ReplicatedLogFactory replication) {
        return new ServerEnvironment(
                RestServer.FRONT,
                replication,
                new InProcessAgentLauncher(),
                InstantSource.system(),
                line -> Logs.say(err, java.util.logging.Level.INFO, "", line, null));
    }

    /** A command that starts a manager, says so, and serves until it is told to stop. */
    abstract static class Serving implements Callable<Integer> {
        @Spec
        private @Nullable CommandSpec spec;

        @Mixin
        private ServerOptions options = new ServerOptions();

        @Mixin
        private PassphraseOptions passphrase = new PassphraseOptions();

        @Mixin
        private LogOptions log = new LogOptions();

        abstract FabricServer start(ServerOptions given, ServerEnvironment environment) throws IOException;

        abstract void announce(FabricServer server, ServerOptions given, PrintWriter out);

        /** Returns whether the process ends as soon as the manager has started. */
        boolean thenExits() {
            return false;
        }

        @Override
        public Integer call() throws Exception {
            if (spec == null) {
                throw new IllegalStateException("picocli fills this in");
            }
            log.apply();
            var unused = NativeCrypto.install();
            PrintWriter out = spec.commandLine().getOut();
            PrintWriter err = spec.commandLine().getErr();
            FabricServer server =
                    start(options, environment(err, options.replication()).withPassphrase(passphrase));
            if (thenExits()) {
                try (server) {
                    announce(server, options, out);
                    out.flush();
                }
                return 0;
            }
            ManagerClients.CachingClientProvider access = new ManagerClients.CachingClientProvider(options.data());
            Runnable endCommands = CommandServer.start(options.data(), command -> lend(access, command));
            Thread stop = new Thread(() -> stop(server, endCommands), "fabric-stop");
            Runtime.getRuntime().addShutdownHook(stop);
            announce(server, options, out);
            out.flush();
            boolean removed = server.awaitStop();
            endCommands.run();
            Throwable halted = server.haltCause();
            if (removed) {
                failed(err, "this manager was removed from the cluster; its data folder is of no more use");
            } else if (halted != null) {
                failed(
                        err,
                        "this manager stopped: " + OneLine.of(halted)
                                + "; look at the disk and the log above, then 'fabric server run'");
            }
            forget(stop);
            return removed || halted != null ? 1 : 0;
        }

        /** Returns whether a command asks the managers, and lets it do so over connections that are open. */
        private static boolean lend(ManagerClients.CachingClientProvider access, Object command) {
            if (!(command instanceof Inquiry inquiry)) {
                return false;
            }
            try {
                inquiry.managers.use(access.client());
                return true;
            } catch (IOException e) {
                // The caller meets the same, and says what to do.
                return false;
            }
        }

        private static void failed(PrintWriter err, String line) {
            Logs.say(err, java.util.logging.Level.SEVERE, FabricCommand.PREFIX, line, null);
        }

        /**
         * Removes the shutdown hook. Its exit status is for a process that was told to stop, which did not happen here.
         */
        private static void forget(Thread stop) {
            try {
                Runtime.getRuntime().removeShutdownHook(stop);
            } catch (IllegalStateException e) {
                LOGGER.log(Level.DEBUG, "the process was told to stop, and stops");
            }
        }

        /**
         * Stops the manager and ends the process with status 0: being told to stop is no failure, whatever the JVM
         * makes of the signal.
         */
        private static void stop(FabricServer server, Runnable endCommands) {
            endCommands.run();
            server.close();
            System.out.flush();
            System.err.flush();
            Runtime.getRuntime().halt(0);
        }
    }

    @Command(
            name = "init",
            description = "Found a cluster with this machine as its first manager, and print how others join.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric server init",
                "  fabric server init --name m1 --advertise m1.example.net",
                "  fabric server init --pool 10.80.0.0/16 --pool6 none --topology hub",
            })
    static final class Init extends Serving {
        @Mixin
        private PoolOptions pools = new PoolOptions();

        @Option(
                names = "--topology",
                paramLabel = "mesh|hub",
                converter = MeshCommand.TopologyParser.class,
                defaultValue = "mesh",
                description = "Who has a tunnel with whom: each with each, or all with the managers; ${DEFAULT-VALUE}"
                        + " if left out, and 'fabric mesh set' changes it.")
        private Topology topology = Topology.MESH;

        @Mixin
        private ExitOption exit = new ExitOption();

        @Override
        boolean thenExits() {
            return exit.isGiven();
        }

        @Override
        FabricServer start(ServerOptions given, ServerEnvironment environment) throws IOException {
            FabricServer server = FabricServer.init(given.data(), given.settings(), pools.pools(), environment);
            if (topology != Topology.MESH) {
                var unused = server.fabric()
                        .submit(
                                Actor.system("init"),
                                new RequestId("init:mesh"),
                                new SetMeshPolicy(new MeshSettings(topology, null)))
                        .toCompletableFuture()
                        .join()
                        .orThrow();
            }
            return server;
        }

        @Override
        void announce(FabricServer server, ServerOptions given, PrintWriter out) {
            ServerSettings settings = server.settings();
            out.println("Cluster "
                    + server.fabric().view().cluster().orElseThrow().id() + " is up. Its first manager is "
                    + server.self().name() + " at " + settings.advertise() + ":" + settings.advertisedPort() + ".");
            out.println();
            if (Terminal.out()) {
                showTokens(server, out);
            } else {
                // Without a terminal the output is a log, which others read and keep, so no token is printed.
                out.println(
                        "Add peers with what 'fabric token create --role peer' prints, and managers, two more of which"
                                + " let any one fail, with 'fabric token create --role manager'.");
            }
            out.println();
            out.println("The admin's credential is " + given.data().resolve("operator.json")
                    + "; whoever can read it rules the cluster.");
        }

        private static void showTokens(FabricServer server, PrintWriter out) {
            IssuedToken peer = issue(server, Role.PEER, 0);
            IssuedToken manager = issue(server, Role.MGMT, Limits.MAX_MANAGERS - 1);
            out.println("Add a peer, any number of them until " + peer.token().expires() + ":");
            out.println();
            out.println("    " + TokenInfo.joinCommand(Role.PEER, peer.text()));
            out.println();
            out.println("Add a manager, up to " + manager.token().uses() + " until "
                    + manager.token().expires() + "; two more let any one fail:");
            out.println();
            out.println("    " + TokenInfo.joinCommand(Role.MGMT, manager.text()));
        }

        private static IssuedToken issue(FabricServer server, Role role, int uses) {
            return server.tokens()
                    .issue(
                            Actor.system("init"),
                            new RequestId(UUID.randomUUID().toString()),
                            CreateTokenRequest.of(role, FIRST_TTL, uses))
                    .toCompletableFuture()
                    .join();
        }
    }

    @Command(
            name = "join",
            description = "Join a cluster with this machine as one more manager.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric server join --token TOKEN --name m2")
    static final class Join extends Serving {
        @Option(
                names = "--token",
                required = true,
                paramLabel = "TOKEN",
                defaultValue = "${env:FABRIC_TOKEN}",
                description = "What 'fabric token create --role manager' printed. In the environment, as FABRIC_TOKEN,"
                        + " it stays out of the list of processes.")
        private String token = "";

        @Mixin
        private ManagerOption managers = new ManagerOption();

        @Mixin
        private ExitOption exit = new ExitOption();

        @Override
        boolean thenExits() {
            return exit.isGiven();
        }

        @Override
        FabricServer start(ServerOptions given, ServerEnvironment environment) throws IOException {
            return FabricServer.join(given.data(), given.settings(), token, managers.places(), environment);
        }

        @Override
        void announce(FabricServer server, ServerOptions given, PrintWriter out) {
            out.println("Manager " + server.self().name() + " has joined cluster "
                    + server.fabric().view().cluster().orElseThrow().id() + " and has a vote.");
        }
    }

    @Command(
            name = "erase",
            description =
                    "Erase the stopped manager of this machine: its tunnel, routing rules, state and keys. The cluster is not told.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric server erase --yes")
    static final class Erase implements Callable<Integer> {
        @Mixin
        private PeerCommand.Place place = new PeerCommand.Place();

        @Option(names = "--yes", description = "Do it; without this nothing is changed.")
        private boolean yes;

        @Override
        public Integer call() throws IOException {
            Path folder = place.store().directory();
            String name = FabricServer.settings(folder).name();
            if (!yes) {
                throw new IOException(
                        "manager " + name + " may have the last copy of the cluster; back it up, then add --yes");
            }
            FabricServer.erase(folder);
            place.out()
                    .println("Manager " + name + " is erased; where its cluster lives on: fabric node remove " + name);
            place.out().flush();
            return 0;
        }
    }

    @Command(
            name = "run",
            description = "Start the manager of this machine again; what is left out stays as it was.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric server run --data /srv/fabric",
                "  fabric server run --advertise 10.1.0.1 --manager 10.1.0.2   after a move",
            })
    static final class Run extends Serving {
        @Mixin
        private ManagerOption managers = new ManagerOption();

        @Override
        FabricServer start(ServerOptions given, ServerEnvironment environment) throws IOException {
            Path data = given.data();
            return FabricServer.run(data, given.changed(FabricServer.settings(data)), managers.places(), environment);
        }

        @Override
        void announce(FabricServer server, ServerOptions given, PrintWriter out) {
            out.println("Manager " + server.self().name() + " serves again, at revision "
                    + server.fabric().view().revision() + ".");
        }
    }
}
