package io.wgfabric.cli;

import io.wgfabric.cli.output.Terminal;
import io.wgfabric.protocol.internal.local.LocalApiConnection;
import io.wgfabric.protocol.internal.local.LocalApiConnection.FrameType;
import io.wgfabric.protocol.internal.local.LocalApiServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Runs CLI commands inside a running node's JVM, which avoids the JVM startup time. A request holds the CLI's build ID,
 * its terminal capabilities and its arguments; the result is the exit status. Nothing runs before the client confirms
 * {@code READY} with {@code PROCEED}, so a client that times out can safely run the command itself.
 *
 * <p>It declines commands that take files, because a service may see a different file system, and commands that run
 * until interrupted, because they must outlive this node.
 */
final class ForwardedCommandHandler implements LocalApiServer.Handler {
    /** Leaves most of the server's connections to the other methods, which a forwarded command may itself call. */
    private static final int MAX_CONCURRENT_COMMANDS = 8;

    private static final int MAX_CHUNK_LENGTH = 32 << 10;

    private final Predicate<Object> acceptor;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_COMMANDS);

    /** @param acceptor either prepares a parsed command to run on this node or returns false */
    ForwardedCommandHandler(Predicate<Object> acceptor) {
        this.acceptor = acceptor;
    }

    @Override
    public Optional<String> handle(String argument, LocalApiConnection client) throws IOException {
        List<String> fields = List.of(argument.split(LocalApiConnection.SEPARATOR, -1));
        if (fields.size() <= 2 || !fields.get(0).equals(FabricMain.buildId()) || !permits.tryAcquire()) {
            return Optional.empty();
        }
        try {
            new RemoteTerminal(client, fields.get(1)).attach();
            return run(client, fields.subList(2, fields.size()).toArray(String[]::new));
        } catch (ParameterException e) {
            // The client runs the command itself, and reports the error.
            return Optional.empty();
        } finally {
            permits.release();
        }
    }

    private Optional<String> run(LocalApiConnection client, String[] arguments) throws IOException {
        // Picocli would expand an @file argument by reading the file.
        if (List.of(arguments).stream().anyMatch(arg -> arg.startsWith("@"))) {
            return Optional.empty();
        }
        CommandLine commandLine = RootCommand.commandLine(arguments);
        CommandSpec command = null;
        for (ParseResult parsed = commandLine.parseArgs(arguments); parsed != null; parsed = parsed.subcommand()) {
            if (parsed.isUsageHelpRequested()
                    || parsed.isVersionHelpRequested()
                    || parsed.hasMatchedOption("--verbose")
                    || parsed.hasMatchedOption("--watch")
                    || parsed.hasMatchedOption("--context")) {
                return Optional.empty();
            }
            command = parsed.commandSpec();
        }
        if (command == null || hasPathArguments(command) || !acceptor.test(command.userObject())) {
            return Optional.empty();
        }
        client.send(FrameType.READY, "");
        client.receive().require(FrameType.PROCEED);
        PrintWriter out = new PrintWriter(new FrameWriter(client, FrameType.OUT));
        PrintWriter err = new PrintWriter(new FrameWriter(client, FrameType.ERR));
        // The default strategy would reconfigure this process's logging.
        commandLine.setOut(out).setErr(err).setExecutionStrategy(new CommandLine.RunLast());
        return Optional.of(Integer.toString(commandLine.execute(arguments)));
    }

    private static boolean hasPathArguments(CommandSpec command) {
        ArgSpec dataOption = command.findOption("--data");
        return command.args().stream()
                .anyMatch(argument -> !argument.equals(dataOption)
                        && List.of(argument.auxiliaryTypes()).contains(Path.class));
    }

    /** A proxy for the terminal of a connected CLI process. */
    private static final class RemoteTerminal extends Terminal {
        private final LocalApiConnection client;

        /** @param capabilities one digit each for output, input and color support */
        RemoteTerminal(LocalApiConnection client, String capabilities) {
            super(capabilities.startsWith("1"), capabilities.startsWith("1", 1), capabilities.startsWith("1", 2));
            this.client = client;
        }

        @Override
        public String readLine() throws IOException {
            client.send(FrameType.READ_LINE, "");
            return client.receive().require(FrameType.LINE);
        }
    }

    /** Sends a command's output to the CLI without buffering. This keeps standard output and error in order. */
    private static final class FrameWriter extends Writer {
        private final LocalApiConnection client;
        private final FrameType type;

        FrameWriter(LocalApiConnection client, FrameType type) {
            this.client = client;
            this.type = type;
        }

        @Override
        public void write(char[] text, int offset, int length) throws IOException {
            for (int position = offset, end = offset + length; position < end; ) {
                int chunkLength = Math.min(end - position, MAX_CHUNK_LENGTH);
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
}
