package io.wgfabric.cli;

import static io.wgfabric.cli.LocalCliSocketConnection.SEPARATOR;
import static jdk.net.ExtendedSocketOptions.SO_PEERCRED;

import io.wgfabric.cli.LocalCliSocketConnection.FrameType;
import io.wgfabric.cli.output.Terminal;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Runs CLI commands inside a running node's JVM. This avoids the JVM startup time. It listens on a Unix socket in the
 * data directory and serves only its owner and root, who can already read the node's credential.
 *
 * <p>It declines commands that take files, because a service may see a different file system, and commands that run
 * until interrupted, because they must outlive this node.
 */
final class LocalCliSocketServer implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(LocalCliSocketServer.class.getName());

    private static final int MAX_CONCURRENT_COMMANDS = 8;
    private static final int MAX_SOCKET_PATH_BYTES = 106;

    /** The maximum lifetime of a CLI connection. It keeps a command from waiting at a prompt forever. */
    private static final long CONNECTION_TIMEOUT_SECONDS = 600;

    private final Path socketFile;
    private final ServerSocketChannel listener;
    private final UserPrincipal owner;
    private final Predicate<Object> acceptor;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_COMMANDS);

    private LocalCliSocketServer(Path socketFile, ServerSocketChannel listener, Predicate<Object> acceptor)
            throws IOException {
        this.socketFile = socketFile;
        this.listener = listener;
        this.acceptor = acceptor;
        Files.deleteIfExists(socketFile);
        listener.bind(UnixDomainSocketAddress.of(socketFile));
        Files.setPosixFilePermissions(socketFile, PosixFilePermissions.fromString("rw-------"));
        owner = Files.getOwner(socketFile);
    }

    /**
     * Starts listening for CLI commands and returns an action that stops the server. If it cannot start, commands run
     * more slowly in their own process.
     *
     * @param acceptor either prepares a parsed command to run on this node or returns false
     */
    static Runnable start(Path directory, Predicate<Object> acceptor) {
        try {
            ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            try {
                LocalCliSocketServer server =
                        new LocalCliSocketServer(NodeDataFileName.COMMAND_SOCKET.in(directory), listener, acceptor);
                startDaemon("fabric-commands", server::acceptLoop);
                return server::close;
            } catch (IOException | UnsupportedOperationException e) {
                listener.close();
                throw e;
            }
        } catch (IOException | UnsupportedOperationException e) {
            String format = "Cannot open the local socket that speeds up 'fabric' commands;"
                    + " they still work, but start more slowly: {0}";
            LOGGER.log(Level.DEBUG, format, e.getMessage());
            return () -> {};
        }
    }

    static boolean isListening(Path directory) {
        try {
            SocketChannel.open(UnixDomainSocketAddress.of(NodeDataFileName.COMMAND_SOCKET.in(directory)))
                    .close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns whether the node is known to be stopped. That is unknown if the path is too long for a socket. */
    static boolean isStopped(Path directory) {
        String path =
                NodeDataFileName.COMMAND_SOCKET.in(directory).toAbsolutePath().toString();
        return path.getBytes(StandardCharsets.UTF_8).length <= MAX_SOCKET_PATH_BYTES && !isListening(directory);
    }

    private static void startDaemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    private void acceptLoop() {
        try {
            while (true) {
                SocketChannel client = listener.accept();
                if (permits.tryAcquire()) {
                    startDaemon("fabric-command", () -> serve(client));
                } else {
                    client.close();
                }
            }
        } catch (IOException e) {
            LOGGER.log(
                    Level.DEBUG,
                    "The local socket that speeds up 'fabric' commands has closed;"
                            + " commands still work, but start more slowly: {0}",
                    e.toString());
            close();
        }
    }

    private void serve(SocketChannel socket) {
        LocalCliSocketConnection client = new LocalCliSocketConnection(socket);
        LocalCliSocketConnection.Watchdog watchdog = client.closeAfter(CONNECTION_TIMEOUT_SECONDS);
        try (client) {
            UserPrincipal user = socket.getOption(SO_PEERCRED).user();
            List<String> fields = List.of(client.expect(FrameType.COMMAND).split(SEPARATOR, -1));
            if ((user.equals(owner) || user.getName().equals("root"))
                    && fields.size() > 2
                    && fields.get(0).equals(LocalCliSocketConnection.buildId())) {
                new RemoteTerminal(client, fields.get(1)).attach();
                run(client, fields.subList(2, fields.size()).toArray(String[]::new));
            }
        } catch (IOException | ParameterException e) {
            // If the client is still connected, it runs the command itself and reports any error.
            LOGGER.log(Level.DEBUG, "Cannot run a command for the CLI, which will run it itself: {0}", e.getClass());
        } catch (RuntimeException e) {
            LOGGER.log(Level.WARNING, "Failed to run a command on behalf of the CLI", e);
        } finally {
            watchdog.cancel();
            permits.release();
        }
    }

    private void run(LocalCliSocketConnection client, String[] arguments) throws IOException {
        // Picocli would expand an @file argument by reading the file.
        if (List.of(arguments).stream().anyMatch(arg -> arg.startsWith("@"))) {
            return;
        }
        CommandLine commandLine = RootCommand.commandLine(arguments);
        CommandSpec command = null;
        for (ParseResult parsed = commandLine.parseArgs(arguments); parsed != null; parsed = parsed.subcommand()) {
            if (parsed.isUsageHelpRequested()
                    || parsed.isVersionHelpRequested()
                    || parsed.hasMatchedOption("--verbose")
                    || parsed.hasMatchedOption("--watch")
                    || parsed.hasMatchedOption("--context")) {
                return;
            }
            command = parsed.commandSpec();
        }
        if (command == null || hasPathArguments(command) || !acceptor.test(command.userObject())) {
            return;
        }
        client.send(FrameType.READY, "");
        client.expect(FrameType.PROCEED);
        PrintWriter out = new PrintWriter(new FrameWriter(client, FrameType.OUT));
        PrintWriter err = new PrintWriter(new FrameWriter(client, FrameType.ERR));
        // The default strategy would reconfigure this process's logging.
        commandLine.setOut(out).setErr(err).setExecutionStrategy(new CommandLine.RunLast());
        client.send(FrameType.EXIT, Integer.toString(commandLine.execute(arguments)));
    }

    private static boolean hasPathArguments(CommandSpec command) {
        ArgSpec dataOption = command.findOption("--data");
        return command.args().stream()
                .anyMatch(argument -> !argument.equals(dataOption)
                        && List.of(argument.auxiliaryTypes()).contains(Path.class));
    }

    /** A proxy for the terminal of a connected CLI process. */
    private static final class RemoteTerminal extends Terminal {
        private final LocalCliSocketConnection client;

        /** @param capabilities one digit each for output, input and color support */
        RemoteTerminal(LocalCliSocketConnection client, String capabilities) {
            super(capabilities.startsWith("1"), capabilities.startsWith("1", 1), capabilities.startsWith("1", 2));
            this.client = client;
        }

        @Override
        public String readLine() throws IOException {
            client.send(FrameType.READ_LINE, "");
            return client.expect(FrameType.LINE);
        }
    }

    /** Sends a command's output to the CLI without buffering. This keeps standard output and error in order. */
    private static final class FrameWriter extends Writer {
        private final LocalCliSocketConnection client;
        private final FrameType type;

        FrameWriter(LocalCliSocketConnection client, FrameType type) {
            this.client = client;
            this.type = type;
        }

        @Override
        public void write(char[] text, int offset, int length) throws IOException {
            for (int position = offset, end = offset + length; position < end; ) {
                int chunkLength = Math.min(end - position, LocalCliSocketConnection.MAX_TEXT_LENGTH);
                chunkLength -= chunkLength > 1 && Character.isHighSurrogate(text[position + chunkLength - 1]) ? 1 : 0;
                client.send(type, new String(text, position, chunkLength));
                position += chunkLength;
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    @Override
    public void close() {
        try {
            listener.close();
            Files.deleteIfExists(socketFile);
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Cannot delete the CLI command socket {0}: {1}", socketFile, e.getMessage());
        }
    }
}
