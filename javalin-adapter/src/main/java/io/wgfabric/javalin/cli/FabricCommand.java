package io.wgfabric.javalin.cli;

import io.wgfabric.agent.ControlException;
import io.wgfabric.api.RequestId;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.logging.Level;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code fabric} command. Exit status: 0 done, 1 refused or failed, 2 wrong usage. */
@Command(
        name = "fabric",
        mixinStandardHelpOptions = true,
        versionProvider = FabricCommand.VersionText.class,
        scope = ScopeType.INHERIT,
        sortOptions = false,
        usageHelpAutoWidth = true,
        synopsisSubcommandLabel = "COMMAND",
        description =
                "A WireGuard network that manages itself: replicated managers, join tokens, signed configuration.")
@Subcommands({
    ServerCommand.class,
    TokenCommand.class,
    NodeCommand.class,
    PeerCommand.class,
    DeviceCommand.class,
    MeshCommand.class,
    PolicyCommand.class,
    DnsCommand.class,
    ApplyCommand.class,
    ApplyCommand.Export.class,
    StatusCommand.class,
    OperatorCommand.class,
    KeyCommand.class,
    TimeCommand.class,
    AuditCommand.class,
    BackupCommand.class,
    RestoreCommand.class,
    IpamCommand.class,
    DoctorCommand.class,
    ContextCommand.class,
    CompletionCommand.class
})
public final class FabricCommand {

    /** The text before each error message for people. */
    static final String PREFIX = "fabric: ";

    private static final String[] EXAMPLES = {
        "  fabric server init                     found a cluster on this machine",
        "  fabric server join --token TOKEN       add this machine as a manager",
        "  fabric peer join --token TOKEN         add this machine as a peer",
        "  fabric token create --role peer        admit one more peer",
        "  fabric status                          the cluster at a glance",
        "  fabric doctor                          what is wrong, and how to mend it",
    };

    /** Provides the version, which is read only when somebody asks for it. */
    static final class VersionText implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {Start.version()};
        }
    }

    @Option(names = "--verbose", scope = ScopeType.INHERIT, description = "Log more, and show stack traces of errors.")
    private boolean verbose;

    private FabricCommand() {}

    /**
     * Returns the command, ready to execute.
     *
     * @param arguments the command line that it is for, which needs only a part of the commands; none for all of them
     */
    public static CommandLine commandLine(String... arguments) {
        FabricCommand root = new FabricCommand();
        CommandLine line = new CommandLine(root);
        if (arguments.length == 0) {
            CommandTree.addAll(line);
        } else {
            CommandTree.add(line, List.of(arguments));
        }
        // This comes after the subcommands were added, since they would inherit it.
        line.getCommandSpec().usageMessage().footerHeading("%nExamples:%n").footer(EXAMPLES);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setColorScheme(Help.defaultColorScheme(Terminal.current().colours ? Ansi.ON : Ansi.OFF));
        Execution execution = root.new Execution();
        return line.setExecutionStrategy(execution)
                .setParameterExceptionHandler(execution)
                .setExecutionExceptionHandler(execution);
    }

    /** Runs a command, and says why it failed. Java cannot archive lambdas of picocli's interfaces, which are too old. */
    private final class Execution
            implements IExecutionStrategy, IParameterExceptionHandler, IExecutionExceptionHandler {
        @Override
        public int execute(ParseResult parsed) {
            Logs.configure(verbose ? Level.FINE : Level.INFO, verbose);
            return new CommandLine.RunLast().execute(parsed);
        }

        @Override
        public int handleParseException(ParameterException e, String[] arguments) {
            return misused(e);
        }

        @Override
        public int handleExecutionException(Exception e, CommandLine command, ParseResult parsed) {
            return failed(e, command.getErr(), command.getCommandSpec().qualifiedName(), verbose);
        }
    }

    private static int misused(ParameterException e) {
        CommandLine command = e.getCommandLine();
        String help = "see '" + command.getCommandSpec().qualifiedName() + " --help'";
        List<String> meant = e instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        command.getErr()
                .println(PREFIX + OneLine.of(e) + "; "
                        + (meant.isEmpty() ? "" : "did you mean " + String.join(" or ", meant) + "? ") + help);
        return CommandLine.ExitCode.USAGE;
    }

    /** Says why a command failed, and returns its exit status. */
    static int failed(Exception e, PrintWriter err, String command, boolean verbose) {
        // A malformed value, such as a name or a port, is wrong usage like an unknown option.
        boolean misused = OneLine.unwrap(e) instanceof IllegalArgumentException;
        String help = misused ? "; see '" + command + " --help'" : "";
        RequestId request = OneLine.unwrap(e) instanceof ControlException refused ? refused.request() : null;
        Logs.say(err, Level.SEVERE, PREFIX, OneLine.of(e) + help, request);
        if (verbose) {
            e.printStackTrace(err);
        }
        return misused ? CommandLine.ExitCode.USAGE : CommandLine.ExitCode.SOFTWARE;
    }

    /** Returns a writer of UTF-8: without a locale Java would print question marks for the blocks of a QR code. */
    static PrintWriter writer(PrintStream stream) {
        return new PrintWriter(stream, true, StandardCharsets.UTF_8);
    }

    /** Runs a command as all that this process does, and returns its exit status. */
    static int run(String[] arguments) {
        // Picocli would search all jars for Groovy, and load the classes of all types that it can read.
        System.setProperty("picocli.disable.closures", "true");
        System.setProperty("picocli.converters.excludes", "java.(sql|time).[^DI].*");
        int status = commandLine(arguments).setOut(writer(System.out)).execute(arguments);
        // Before Java ends it waits 0.3 s for a thread in native code, and the HTTP client of Java 17 cannot be closed.
        // A node's own clients stay, since it may say good-bye on its way out.
        if (!Start.isNode(arguments)) {
            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().endsWith("-SelectorManager"))
                    .forEach(Thread::interrupt);
        }
        return status;
    }
}
