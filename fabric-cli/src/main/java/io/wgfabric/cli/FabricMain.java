package io.wgfabric.cli;

import static io.wgfabric.protocol.internal.local.LocalApiConnection.SEPARATOR;

import io.wgfabric.agent.internal.StartupClassPreloader;
import io.wgfabric.cli.output.Terminal;
import io.wgfabric.cli.support.ApiClientOptions;
import io.wgfabric.cli.support.PeerDataDirectory;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.local.LocalApiConnection;
import io.wgfabric.protocol.internal.local.LocalApiConnection.Frame;
import io.wgfabric.protocol.internal.local.LocalApiConnection.FrameType;
import io.wgfabric.protocol.internal.local.LocalApiMethod;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.PrintStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of the {@code fabric} command. Starting a JVM takes longer than most commands, so a JVM delegates them
 * to the node running on this host ({@link ForwardedCommandHandler}) if possible. To start quickly, this class loads few
 * classes and uses no lambdas.
 */
public final class FabricMain {
    /** How long the CLI waits for the local daemon to accept a forwarded command. The CLI then runs it itself. */
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(1);

    /**
     * How long the CLI waits for output from the local daemon. This is long enough for a forwarded command to try all
     * managers.
     */
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    private static final int NOT_HANDLED = -1;

    private FabricMain() {}

    public static void main(String[] arguments) {
        if (arguments.length == 1 && (arguments[0].equals("--version") || arguments[0].equals("-V"))) {
            print(System.out, version() + "\n");
        } else {
            System.exit(run(arguments));
        }
    }

    /** Runs a {@code fabric} command and returns its exit status. May be called only once per process. */
    public static int run(String... arguments) {
        List<String> words = commandWords(arguments);
        if (words.indexOf("server") == 0) {
            rejectJavaSerialization();
        }
        if (startsNode(arguments) && words.get(0).equals("peer")) {
            prepareAgent(words.get(1).equals("join"));
        }
        HeapGrowthCollector.startIfEnabled();
        int status = startsNode(arguments) ? NOT_HANDLED : delegate(List.of(arguments));
        return status == NOT_HANDLED ? RootCommand.run(arguments) : status;
    }

    /**
     * A manager reads no serialized Java objects, but JGroups is able to. The filter makes sure that it never does,
     * unless the operator has set another one with {@code -Djdk.serialFilter}.
     */
    private static void rejectJavaSerialization() {
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(ObjectInputFilter.Config.createFilter("!*"));
        }
    }

    private static void prepareAgent(boolean joining) {
        TlsContexts.restrictToP256();
        new StartupClassPreloader(joining).start();
        NativeCryptoInstaller.allowOnDemand();
    }

    static boolean startsNode(String[] arguments) {
        List<String> words = commandWords(arguments);
        return words.size() > 1 && List.of("init", "join", "run").contains(words.get(1));
    }

    /** Returns the arguments that are not options. They start with the command's name, which may follow --verbose. */
    static List<String> commandWords(String... arguments) {
        List<String> words = new ArrayList<>();
        for (String argument : arguments) {
            if (!argument.startsWith("-")) {
                words.add(argument);
            }
        }
        return words;
    }

    /** Returns whether this is the native executable, or its build. */
    static boolean isNative() {
        return System.getProperty("org.graalvm.nativeimage.imagecode") != null;
    }

    static String version() {
        return "fabric " + BuildVersion.text();
    }

    /** Identifies this build by its JAR path. A node of another build must not run commands, as output could differ. */
    static String buildId() {
        URL jar = FabricMain.class.getProtectionDomain().getCodeSource().getLocation();
        // On Java 25, classes from a CDS archive have no location if the installation was moved.
        return jar == null ? BuildVersion.text() : jar.getPath();
    }

    private static int delegate(List<String> arguments) {
        boolean started = false;
        try {
            Path socket = isNative() ? null : socketPath(arguments);
            if (socket == null || !Files.exists(socket)) {
                return NOT_HANDLED;
            }
            Terminal terminal = Terminal.current();
            String capabilities = (terminal.stdoutIsTty ? "1" : "0")
                    + (terminal.stdinIsTty ? "1" : "0")
                    + (terminal.colorEnabled ? "1" : "0");
            String request = String.join(SEPARATOR, buildId(), capabilities, String.join(SEPARATOR, arguments));
            try (var connection = LocalApiConnection.open(socket, LocalApiMethod.RUN_COMMAND, request, READY_TIMEOUT)) {
                connection.receive().require(FrameType.READY);
                connection.cancelTimeout();
                connection.send(FrameType.PROCEED, "");
                started = true;
                return relayIo(connection, terminal);
            }
        } catch (IOException | InvalidPathException | UnsupportedOperationException e) {
            if (!started) {
                return NOT_HANDLED;
            }
            String message =
                    "the local node stopped while running this command; check whether it took effect before retrying\n";
            print(System.err, RootCommand.ERROR_PREFIX + message);
            return 1;
        }
    }

    /** Returns the path of the local node's Unix socket. Null if the command targets a remote cluster. */
    private static @Nullable Path socketPath(List<String> arguments) throws IOException {
        if (arguments.isEmpty()) {
            return null;
        }
        String dataOption = optionValue(arguments, "--data");
        Path dataDir = dataOption == null ? null : Path.of(dataOption);
        boolean local = arguments.get(0).equals("peer")
                || ApiClientOptions.operatorFile(optionValue(arguments, "--context"), dataDir) == null;
        return local ? NodeDataFileName.API_SOCKET.in(PeerDataDirectory.findAgent(dataDir)) : null;
    }

    private static @Nullable String optionValue(List<String> arguments, String name) {
        for (int i = 0; i < arguments.size(); i++) {
            if (arguments.get(i).startsWith(name + "=")) {
                return arguments.get(i).substring(name.length() + 1);
            }
            if (arguments.get(i).equals(name) && i + 1 < arguments.size()) {
                return arguments.get(i + 1);
            }
        }
        return null;
    }

    private static int relayIo(LocalApiConnection connection, Terminal terminal) throws IOException {
        while (true) {
            connection.closeAfter(IDLE_TIMEOUT);
            Frame frame = connection.receive();
            connection.cancelTimeout();
            if (frame.type() == FrameType.RESULT) {
                return Integer.parseInt(frame.text());
            } else if (frame.type() == FrameType.READ_LINE) {
                connection.send(FrameType.LINE, terminal.readLine());
            } else {
                print(frame.type() == FrameType.OUT ? System.out : System.err, frame.text());
            }
        }
    }

    private static void print(PrintStream stream, String text) {
        stream.writeBytes(text.getBytes(StandardCharsets.UTF_8));
        stream.flush();
    }
}
