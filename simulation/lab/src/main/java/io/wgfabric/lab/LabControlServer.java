package io.wgfabric.lab;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.wgfabric.manager.internal.identity.WebUiSessionStore;
import io.wgfabric.manager.internal.oidc.SignInMessages.SignInLink;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * Serves a kept lab from inside its {@link LabSandbox}: it forwards the web UI and executes the requests of {@link
 * LabControlCommand}. A request is {@code ACTION [NODE]}. A response is text that starts with {@link #OK} or {@link
 * #ERROR}.
 */
final class LabControlServer {
    static final String OK = "+";
    static final String ERROR = "-";

    /** Separates the arguments of the command line in the response to {@code exec}. */
    static final String SEPARATOR = "\0";

    private static final Logger LOGGER = System.getLogger(LabControlServer.class.getName());
    private static final Path BIN_DIRECTORY = LabSandbox.DIRECTORY.resolve("bin");
    private static final int MAX_REQUEST_BYTES = 1024;

    private final ClusterDriver fabric;
    private final int uiPort;
    private final String lab =
            (System.getenv("SUDO_USER") == null ? "" : "sudo ") + DemoClusterCommand.invocation() + " lab";
    private final NodeDriver initialLeader;
    private NodeDriver uiManager;
    private boolean stopped;

    LabControlServer(ClusterDriver fabric, int uiPort) {
        this.fabric = fabric;
        this.uiPort = uiPort;
        initialLeader = fabric.leader();
        // A session belongs to one manager. Use a follower, so that the user can watch the leader fail.
        uiManager = fabric.managers().stream()
                .filter(node -> node != initialLeader)
                .findFirst()
                .orElse(initialLeader);
    }

    /** Prints the instructions and serves requests until one stops the lab. */
    void serve(DemoClusterConsole console) {
        fabric.network().connectCurrentNamespace();
        try (ServerSocketChannel ui = listen(LabSandbox.UI_SOCKET);
                ServerSocketChannel control = listen(LabSandbox.CONTROL_SOCKET)) {
            Files.createSymbolicLink(
                    TestFileUtils.createDirectories(BIN_DIRECTORY).resolve("fabric"),
                    Path.of(Objects.requireNonNull(System.getProperty(JavaCommandLineBuilder.LAUNCHER_PROPERTY))));
            SocketRelay.start(
                    ui, () -> new InetSocketAddress(uiManager().address().toString(), ServerSettings.DEFAULT_PORT));
            console.println("\n" + console.bold("The lab is running.") + " " + signInLink() + "\n\n" + usage());
            while (!stopped) {
                respond(control.accept());
            }
        } catch (IOException e) {
            throw new TestClusterException("cannot keep the lab running: " + e.getMessage(), e);
        }
    }

    private static ServerSocketChannel listen(Path socket) throws IOException {
        return ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
    }

    private String usage() {
        return """
                In another terminal, try:

                    LAB exec p1 -- wg show          # run any command on any node
                    LAB exec UI -- fabric status
                    LAB kill LEADER                     # kill the leader, and watch the web UI
                    LAB start LEADER                    # start it again
                    LAB link                        # print a new sign-in link
                    LAB stop                        # remove the lab, as Ctrl-C here does
                """.replace(" UI --", " " + uiManager() + " --")
                .replace("LEADER", initialLeader.name())
                .replace("LAB", lab);
    }

    private void respond(SocketChannel client) {
        try (client) {
            String request = new String(Channels.newInputStream(client).readNBytes(MAX_REQUEST_BYTES), UTF_8);
            Channels.newOutputStream(client).write(handle(request).getBytes(UTF_8));
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "The client of the lab disconnected", e);
        }
    }

    private String handle(String request) {
        String node = request.substring(request.indexOf(' ') + 1);
        try {
            return OK
                    + switch (request.split(" ", 2)[0]) {
                        case "exec" -> execCommand(node(node));
                        case "kill" -> kill(node(node));
                        case "start" -> start(node(node));
                        case "link" -> signInLink();
                        case "stop" -> stop();
                        default -> throw new TestClusterException("unknown request '" + request + "'");
                    };
        } catch (TestClusterException e) {
            return ERROR + e.message();
        }
    }

    private NodeDriver node(String name) {
        return fabric.nodes().stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new TestClusterException("the lab has no node '" + name + "'; use one of " + fabric.nodes()));
    }

    /** Returns the prefix of a command line that runs on the node, with {@code fabric} on its search path. */
    private static String execCommand(NodeDriver node) {
        String path = "PATH=" + BIN_DIRECTORY + ":" + ExternalCommandRunner.searchPath();
        return String.join(
                SEPARATOR, args("env", path, "FABRIC_BUILD=never", node.host().foregroundCommand(List.of())));
    }

    private String kill(NodeDriver node) {
        if (!node.isRunning()) {
            throw new TestClusterException(node + " is not running; start it with '" + lab + " start " + node + "'");
        }
        boolean servedUi = node == uiManager();
        node.kill();
        return "Killed " + node + " with SIGKILL."
                + (servedUi ? " It served the web UI; to sign in to another manager, run '" + lab + " link'." : "");
    }

    private static String start(NodeDriver node) {
        if (node.isRunning()) {
            throw new TestClusterException(node + " is already running");
        }
        // Do not wait until it is ready: a manager may need another one that the user has yet to start.
        node.relaunch();
        return "Started " + node + ".";
    }

    private String stop() {
        stopped = true;
        return "The lab has been removed.";
    }

    /** Returns the manager that serves the web UI. It changes only when that manager is down and another is not. */
    private synchronized NodeDriver uiManager() {
        if (!uiManager.isRunning()) {
            uiManager = fabric.managers().stream()
                    .filter(NodeDriver::isRunning)
                    .findFirst()
                    .orElse(uiManager);
        }
        return uiManager;
    }

    private String signInLink() {
        NodeDriver manager = uiManager();
        ControlPlaneClient client = AdminClientFactory.forCluster(fabric);
        client.setManagers(List.of(manager.apiAddress()));
        try {
            URI link = URI.create(client.call("POST", "/v1/sign-in/links", null, SignInLink.class)
                    .link());
            return """
                    This link signs you in to the web UI of %s. It works once, within %s minutes:

                        https://127.0.0.1:%s%s#%s

                    Your browser will warn that it does not trust the certificate, which the lab's own CA issued.
                    Choose Advanced, then proceed to 127.0.0.1.""".formatted(
                    manager, WebUiSessionStore.LINK_LIFETIME.toMinutes(), uiPort, link.getPath(), link.getFragment());
        } catch (ControlPlaneException e) {
            throw new TestClusterException("cannot get a sign-in link from " + manager + ": " + e.getMessage(), e);
        }
    }
}
