package io.wgfabric.javalin.cli;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.javalin.cli.CommandChannel.Kind;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import jdk.net.ExtendedSocketOptions;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Runs commands for {@link Start} in the process of a node, which is warm. It listens at a Unix domain socket in the
 * node's folder, for that folder's owner and for root: they can read the node's credential anyway, and get no other.
 *
 * <p>It takes no command that may name a file, since a service sees other files than its caller. Neither does it take
 * one that goes on until it is interrupted, which has to outlive this node.
 */
final class CommandServer implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(CommandServer.class.getName());

    /** The most commands at once; more callers run theirs themselves. */
    private static final int AT_ONCE = 8;

    /** The seconds after which a caller loses its connection, such as one that nobody answers a question for. */
    private static final long LIMIT_SECONDS = 600;

    private final Path file;
    private final ServerSocketChannel listener;
    private final UserPrincipal owner;
    private final Predicate<Object> takes;
    private final Semaphore places = new Semaphore(AT_ONCE);

    private CommandServer(Path file, ServerSocketChannel listener, Predicate<Object> takes) throws IOException {
        this.file = file;
        this.listener = listener;
        this.takes = takes;
        Files.deleteIfExists(file);
        listener.bind(UnixDomainSocketAddress.of(file));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        owner = Files.getOwner(file);
    }

    /**
     * Begins to listen. Where that cannot be, as with a path that is too long for a socket, commands are only slower.
     *
     * @param takes gets a command with its options set; it prepares it for this node, or returns false
     * @return ends it
     */
    static Runnable start(Path folder, Predicate<Object> takes) {
        try {
            ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            try {
                CommandServer server = new CommandServer(folder.resolve(NodeStore.COMMAND_SOCKET), listener, takes);
                daemon("fabric-commands", server::listen);
                return server::close;
            } catch (IOException e) {
                listener.close();
                throw e;
            }
        } catch (IOException | UnsupportedOperationException e) {
            LOGGER.log(Level.DEBUG, "commands on this machine run by themselves: {0}", e.getMessage());
            return () -> {};
        }
    }

    /** Returns whether a node runs from this folder and takes commands. */
    static boolean listens(Path folder) {
        try {
            SocketChannel.open(UnixDomainSocketAddress.of(folder.resolve(NodeStore.COMMAND_SOCKET)))
                    .close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static void daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    private void listen() {
        try {
            while (true) {
                SocketChannel caller = listener.accept();
                if (places.tryAcquire()) {
                    daemon("fabric-command", () -> serve(caller));
                } else {
                    caller.close();
                }
            }
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "commands on this machine run by themselves from now on: {0}", e.toString());
            close();
        }
    }

    private void serve(SocketChannel socket) {
        CommandChannel caller = new CommandChannel(socket);
        CommandChannel.Limit limit = caller.closeAfter(LIMIT_SECONDS);
        try (caller) {
            UserPrincipal user =
                    socket.getOption(ExtendedSocketOptions.SO_PEERCRED).user();
            List<String> words = List.of(caller.expect(Kind.COMMAND).split(CommandChannel.SEPARATOR, -1));
            if ((user.equals(owner) || user.getName().equals("root"))
                    && words.size() > 2
                    && words.get(0).equals(CommandChannel.build())) {
                new Remote(caller, words.get(1)).attach();
                run(caller, words.subList(2, words.size()).toArray(String[]::new));
            }
        } catch (IOException | ParameterException e) {
            // A caller that is still there runs the command itself, and says what is wrong with it.
            LOGGER.log(Level.DEBUG, "a command of this machine was not run here: {0}", e.getClass());
        } catch (RuntimeException e) {
            LOGGER.log(Level.WARNING, "a command of this machine failed here", e);
        } finally {
            limit.lift();
            places.release();
        }
    }

    private void run(CommandChannel caller, String[] arguments) throws IOException {
        // Picocli would read the file that such a word names.
        if (List.of(arguments).stream().anyMatch(word -> word.startsWith("@"))) {
            return;
        }
        CommandLine line = FabricCommand.commandLine(arguments);
        CommandSpec command = null;
        for (ParseResult parsed = line.parseArgs(arguments); parsed != null; parsed = parsed.subcommand()) {
            if (parsed.isUsageHelpRequested()
                    || parsed.isVersionHelpRequested()
                    || parsed.hasMatchedOption("--verbose")
                    || parsed.hasMatchedOption("--watch")
                    || parsed.hasMatchedOption("--context")) {
                return;
            }
            command = parsed.commandSpec();
        }
        if (command == null || namesFiles(command) || !takes.test(command.userObject())) {
            return;
        }
        caller.send(Kind.READY, "");
        caller.expect(Kind.GO);
        PrintWriter out = new PrintWriter(new Frames(caller, Kind.OUT));
        PrintWriter err = new PrintWriter(new Frames(caller, Kind.ERR));
        // The usual strategy would set up the log of this process anew.
        line.setOut(out).setErr(err).setExecutionStrategy(new CommandLine.RunLast());
        caller.send(Kind.EXIT, Integer.toString(line.execute(arguments)));
    }

    private static boolean namesFiles(CommandSpec command) {
        ArgSpec folder = command.findOption("--data");
        return command.args().stream()
                .anyMatch(argument -> !argument.equals(folder)
                        && List.of(argument.auxiliaryTypes()).contains(Path.class));
    }

    /** The caller's terminal. */
    private static final class Remote extends Terminal {
        private final CommandChannel caller;

        /** @param has a digit each for output, input and colours */
        Remote(CommandChannel caller, String has) {
            super(has.startsWith("1"), has.startsWith("1", 1), has.startsWith("1", 2));
            this.caller = caller;
        }

        @Override
        String readLine() throws IOException {
            caller.send(Kind.ASK, "");
            return caller.expect(Kind.LINE);
        }
    }

    /** Sends what is written at once, so that output and errors keep their order. */
    private static final class Frames extends Writer {
        private final CommandChannel caller;
        private final Kind kind;

        Frames(CommandChannel caller, Kind kind) {
            this.caller = caller;
            this.kind = kind;
        }

        @Override
        public void write(char[] text, int from, int length) throws IOException {
            for (int at = from, end = from + length; at < end; ) {
                int part = Math.min(end - at, CommandChannel.MAX_TEXT);
                part -= part > 1 && Character.isHighSurrogate(text[at + part - 1]) ? 1 : 0;
                caller.send(kind, new String(text, at, part));
                at += part;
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
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "{0} stays, and nobody listens at it: {1}", file, e.getMessage());
        }
    }
}
