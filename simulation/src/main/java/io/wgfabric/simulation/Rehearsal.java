package io.wgfabric.simulation;

import io.wgfabric.api.Prefix;
import io.wgfabric.core.codec.Json;
import io.wgfabric.javalin.cli.FabricCommand;
import io.wgfabric.javalin.cli.FabricMain;
import io.wgfabric.javalin.http.RestServer;
import io.wgfabric.manager.server.FabricServer;
import io.wgfabric.manager.server.InProcessAgentLauncher;
import io.wgfabric.manager.server.ReplicatedLogFactory;
import io.wgfabric.manager.server.ServerEnvironment;
import io.wgfabric.manager.server.ServerSettings;
import io.wgfabric.simulation.machine.Trees;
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
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * Does in one short-lived process what managers, agents and commands do at their start, so that Java can archive the
 * classes that they load (class data sharing). It uses the loopback interface only, makes no tunnel and leaves nothing
 * behind.
 */
public final class Rehearsal {
    private static final List<String> MODULES = List.of(
            "fabric-api",
            "fabric-core",
            "fabric-jgroups",
            "fabric-agent",
            "fabric-manager",
            "javalin-adapter",
            "jose4j",
            "picocli");

    private Rehearsal() {}

    /**
     * @param arguments the file for the names of the classes that an agent loads, for an archive of its own; empty for
     *     none
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory("fabric-rehearsal-");
        try {
            rehearse(folder, arguments.length == 0 ? null : arguments[0]);
        } finally {
            Trees.delete(folder);
        }
        // Some classes are loaded only while tunnels exist, which this process must not make.
        loadClasses(MODULES, List.of(""));
        AgentRehearsal.useSystem();
        FabricMain.main(new String[] {"--version"});
        System.exit(0);
    }

    private static void rehearse(Path folder, @Nullable String agentClasses) throws IOException, InterruptedException {
        Path data = folder.resolve("m1");
        ServerSettings settings = settings(freePort(), freePort());
        ServerEnvironment environment = new ServerEnvironment(
                RestServer.FRONTEND,
                ReplicatedLogFactory::jgroups,
                new InProcessAgentLauncher(),
                InstantSource.system(),
                progress -> {});
        List<Prefix> pools = List.of(Prefix.parse("100.64.0.0/16"));
        try (FabricServer server = FabricServer.init(data, settings, pools, environment)) {
            String name = server.self().name().text();
            String context = data.resolve("operator.json").toString();
            command("token", "create", "--role", "peer", "-o", "json", "--context", context);
            command("token", "list", "--context", context);
            command("node", "show", name, "--context", context);
            command("node", "list", "--context", context);
            command("status", "-o", "json", "--context", context);
            command("status", "--data", data.toString());
            command(
                    "peer",
                    "join",
                    "--token",
                    "none",
                    "--data",
                    folder.resolve("p1").toString());
            command("lab", "--peers", "0");
            command("--help");
            command("tokn");
            if (agentClasses != null) {
                String created =
                        command("token", "create", "--role", "peer", "--uses", "2", "-o", "json", "--context", context);
                String token = Json.mapper().readTree(created).path("token").asString();
                rehearseAgent(folder.resolve("agent").toString(), token, agentClasses);
            }
        }
    }

    private static void rehearseAgent(String folder, String token, String classes)
            throws IOException, InterruptedException {
        ProcessBuilder agent = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xshare:off",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:DumpLoadedClassList=" + classes,
                        "-cp",
                        System.getProperty("java.class.path"),
                        AgentRehearsal.class.getName(),
                        folder)
                .inheritIO();
        agent.environment().put(AgentRehearsal.TOKEN, token);
        int status = agent.start().waitFor();
        if (status != 0) {
            throw new IOException("the agent's rehearsal ended with status " + status);
        }
    }

    /** Returns a TCP port at which nobody listens now. */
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
                0,
                ServerSettings.DEFAULT_INTERFACE,
                false);
    }

    /** Runs a {@code fabric} command and returns what it printed. */
    static String command(String... arguments) {
        StringWriter out = new StringWriter();
        CommandLine line = FabricCommand.commandLine(arguments);
        line.setOut(new PrintWriter(out));
        line.setErr(new PrintWriter(new StringWriter()));
        line.execute(arguments);
        return out.toString();
    }

    /**
     * Loads classes by name.
     *
     * @param modules the beginnings of the names of the jars that they are in
     * @param folders the folders in those jars; an empty name for all
     */
    static void loadClasses(List<String> modules, List<String> folders) throws IOException {
        for (String library : System.getProperty("java.class.path").split(":", -1)) {
            Path jar = Path.of(library);
            if (modules.stream().anyMatch(module -> jar.getFileName().toString().startsWith(module + "-"))) {
                try (FileSystem content = FileSystems.newFileSystem(jar)) {
                    for (String folder : folders) {
                        loadAll(content.getPath("/"), content.getPath("/", folder));
                    }
                }
            }
        }
    }

    private static void loadAll(Path root, Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".class")).toList()) {
                String name = root.relativize(file).toString().replace('/', '.');
                load(name.substring(0, name.length() - ".class".length()));
            }
        }
    }

    private static void load(String name) {
        try {
            Class<?> unused = Class.forName(name, false, Rehearsal.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            // The class needs a library that is optional: nobody loads it here either.
            System.err.println("not archived: " + name);
        }
    }
}
