package io.wgfabric.javalin.cli;

import io.wgfabric.agent.LibraryPreloader;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.javalin.cli.CommandChannel.Frame;
import io.wgfabric.javalin.cli.CommandChannel.Kind;
import java.io.IOException;
import java.io.PrintStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Starts the {@code fabric} command. A Java that has just started needs much longer for options, TLS and JSON than the
 * command itself takes. So the node that runs on this machine is asked to do the work ({@link CommandServer}), and only
 * what it does not take is done here. This class loads little and has no lambda, whose first use is slow too.
 */
public final class Start {
    /** The seconds in which a node has to take a command. One that hangs then costs no more than a dead manager. */
    private static final long READY_SECONDS = 1;

    /** The seconds that a node may be silent while it runs a command; longer than it asks all managers in turn. */
    private static final long SILENT_SECONDS = 300;

    private static final int NOT_TAKEN = -1;

    private Start() {}

    public static void main(String[] arguments) {
        if (arguments.length == 1 && (arguments[0].equals("--version") || arguments[0].equals("-V"))) {
            print(System.out, version() + "\n");
        } else {
            System.exit(run(arguments));
        }
    }

    /** Runs a command as all that this process does, and returns its exit status. */
    public static int run(String... arguments) {
        int status = !isNode(arguments)
                ? delegate(List.of(arguments))
                : arguments[0].equals("peer") ? runAgent(arguments) : NOT_TAKEN;
        return status == NOT_TAKEN ? FabricCommand.run(arguments) : status;
    }

    /** Returns the exit status of an agent, or {@link #NOT_TAKEN} if its line is one for picocli. */
    private static int runAgent(String[] arguments) {
        TlsContexts.restrictToP256();
        new LibraryPreloader(arguments[1].equals("join")).start();
        Optional<AgentCommand> command =
                AgentCommand.of(List.of(arguments).subList(1, arguments.length), System.getenv());
        return command.isPresent() ? command.get().run("fabric peer " + arguments[1]) : NOT_TAKEN;
    }

    /** Whether a command line runs a manager or an agent. */
    static boolean isNode(String[] arguments) {
        return arguments.length > 1 && List.of("init", "join", "run").contains(arguments[1]);
    }

    static String version() {
        return "fabric " + BuildVersion.text();
    }

    /** Returns the exit status of a command that the node of this machine has run, or {@link #NOT_TAKEN}. */
    private static int delegate(List<String> arguments) {
        boolean begun = false;
        try {
            Path socket = socket(arguments);
            if (socket == null || !Files.exists(socket)) {
                return NOT_TAKEN;
            }
            try (CommandChannel node = new CommandChannel(SocketChannel.open(UnixDomainSocketAddress.of(socket)))) {
                Terminal terminal = Terminal.current();
                CommandChannel.Limit limit = node.closeAfter(READY_SECONDS);
                String has = (terminal.out ? "1" : "0") + (terminal.in ? "1" : "0") + (terminal.colours ? "1" : "0");
                String words = String.join(CommandChannel.SEPARATOR, arguments);
                node.send(Kind.COMMAND, String.join(CommandChannel.SEPARATOR, CommandChannel.build(), has, words));
                node.expect(Kind.READY);
                limit.lift();
                node.send(Kind.GO, "");
                begun = true;
                return follow(node, terminal);
            }
        } catch (IOException | InvalidPathException | UnsupportedOperationException e) {
            if (!begun) {
                return NOT_TAKEN;
            }
            print(
                    System.err,
                    FabricCommand.PREFIX + "the node of this machine stopped while it ran this command; look whether it"
                            + " took effect before you repeat it\n");
            return 1;
        }
    }

    /** Returns where the node listens that this command is about; null if it is about none of this machine. */
    private static @Nullable Path socket(List<String> arguments) throws IOException {
        if (arguments.isEmpty()) {
            return null;
        }
        String named = option(arguments, "--data");
        Path data = named == null ? null : Path.of(named);
        boolean local = arguments.get(0).equals("peer")
                || ClientOptions.operatorFile(option(arguments, "--context"), data) == null;
        return local ? ClientOptions.dataFolder(data).resolve(NodeStore.COMMAND_SOCKET) : null;
    }

    private static @Nullable String option(List<String> arguments, String name) {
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

    private static int follow(CommandChannel node, Terminal terminal) throws IOException {
        while (true) {
            CommandChannel.Limit limit = node.closeAfter(SILENT_SECONDS);
            Frame frame = node.receive();
            limit.lift();
            if (frame.kind() == Kind.EXIT) {
                return Integer.parseInt(frame.text());
            } else if (frame.kind() == Kind.ASK) {
                node.send(Kind.LINE, terminal.readLine());
            } else {
                print(frame.kind() == Kind.OUT ? System.out : System.err, frame.text());
            }
        }
    }

    private static void print(PrintStream stream, String text) {
        stream.writeBytes(text.getBytes(StandardCharsets.UTF_8));
        stream.flush();
    }
}
