package io.wgfabric.cli.cds;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.FabricMain;
import io.wgfabric.cli.RootCommand;
import io.wgfabric.javalin.internal.RestServer;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.ReplicatedLogFactory;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.node.AgentLauncher;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * A training run for JVM class data sharing (CDS). It exercises manager, agent and CLI startup, so that the JVM can
 * archive their classes. It uses only the loopback interface, creates no tunnels and leaves no files behind.
 */
public final class CdsTrainingRun {
    private static final List<String> MODULES = List.of(
            "fabric-api",
            "fabric-protocol",
            "fabric-client",
            "fabric-core",
            "fabric-jgroups",
            "fabric-agent",
            "fabric-manager",
            "javalin-adapter",
            "fabric-cli",
            "jose4j",
            "picocli");

    private CdsTrainingRun() {}

    /** @param args optionally, the file to which the agent's class list is written, for a separate archive */
    public static void main(String[] args) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("fabric-rehearsal-");
        try {
            train(directory, args.length == 0 ? null : args[0]);
        } finally {
            deleteRecursively(directory);
        }
        // Some classes are loaded only when tunnels exist, and this process must not create any.
        loadClasses(MODULES, List.of(""));
        AgentCdsTrainingRun.exerciseSystemApis();
        FabricMain.main(new String[] {"--version"});
        System.exit(0);
    }

    private static void train(Path directory, @Nullable String agentClassList)
            throws IOException, InterruptedException {
        Path data = directory.resolve("m1");
        ServerSettings settings = settings(freePort(), freePort());
        ManagerDependencies environment = new ManagerDependencies(
                RestServer.FRONTEND,
                ReplicatedLogFactory::overTcp,
                AgentLauncher::load,
                InstantSource.system(),
                progress -> {});
        List<Prefix> pools = List.of(Prefix.parse("100.64.0.0/16"));
        try (ManagerServer server = ManagerServer.init(data, settings, pools, environment)) {
            String name = server.self().name().text();
            String context = data.resolve("operator.json").toString();
            runCli("token", "create", "--role", "peer", "-o", "json", "--context", context);
            runCli("token", "list", "--context", context);
            runCli("node", "show", name, "--context", context);
            runCli("node", "list", "--context", context);
            runCli("status", "-o", "json", "--context", context);
            runCli("status", "--data", data.toString());
            String peerData = directory.resolve("p1").toString();
            runCli("peer", "join", "--token", "none", "--data", peerData);
            runCli("--help");
            runCli("tokn");
            if (agentClassList != null) {
                String policy = "rules: [{from: [\"role:peer\"], to: [\"*\"], ports: [icmp, tcp/22]}]";
                Path policyFile = Files.writeString(directory.resolve("policy.yaml"), policy);
                runCli("policy", "set", policyFile.toString(), "--context", context);
                String response =
                        runCli("token", "create", "--role", "peer", "--uses", "2", "-o", "json", "--context", context);
                String token = Json.mapper().readTree(response).path("token").asString();
                trainAgent(directory.resolve("agent").toString(), token, agentClassList);
            }
        }
    }

    private static void trainAgent(String directory, String token, String classList)
            throws IOException, InterruptedException {
        ProcessBuilder agent = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xshare:off",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:DumpLoadedClassList=" + classList,
                        "-cp",
                        System.getProperty("java.class.path"),
                        AgentCdsTrainingRun.class.getName(),
                        directory)
                .inheritIO();
        agent.environment().put(AgentCdsTrainingRun.TOKEN_VARIABLE, token);
        int status = agent.start().waitFor();
        if (status != 0) {
            throw new IOException("cannot build the class data sharing (CDS) archive: the "
                    + "training run of the agent exited with status " + status);
        }
    }

    private static void deleteRecursively(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    public static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    private static ServerSettings settings(int port, int replicationPort) {
        return new ServerSettings(
                "m1",
                "127.0.0.1",
                port,
                "127.0.0.1",
                port,
                replicationPort,
                ServerSettings.DEFAULT_WIREGUARD_PORT,
                ServerSettings.DEFAULT_WIREGUARD_PORT + 1,
                ServerSettings.DEFAULT_INTERFACE,
                false);
    }

    static String runCli(String... arguments) {
        StringWriter out = new StringWriter();
        CommandLine commandLine = RootCommand.commandLine(arguments);
        commandLine.setOut(new PrintWriter(out));
        commandLine.setErr(new PrintWriter(new StringWriter()));
        commandLine.execute(arguments);
        return out.toString();
    }

    /** Loads classes from the given modules' JARs. Covers only the given directories, and initializes no class. */
    static void loadClasses(List<String> modules, List<String> directories) throws IOException {
        for (String entry : System.getProperty("java.class.path").split(":", -1)) {
            Path jar = Path.of(entry);
            if (modules.stream().anyMatch(module -> jar.getFileName().toString().startsWith(module + "-"))) {
                try (FileSystem jarFs = FileSystems.newFileSystem(jar)) {
                    for (String directory : directories) {
                        loadAll(jarFs.getPath("/"), jarFs.getPath("/", directory));
                    }
                }
            }
        }
    }

    private static void loadAll(Path root, Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".class")).toList()) {
                String name = root.relativize(file).toString().replace('/', '.');
                load(name.substring(0, name.length() - ".class".length()));
            }
        }
    }

    private static void load(String name) {
        try {
            Class<?> unused = Class.forName(name, false, CdsTrainingRun.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            // The class depends on a missing optional library, so it is not loaded at run time either.
            System.err.println(
                    "Omitting a class from the class data sharing archive because it cannot be loaded: " + name);
        }
    }
}
