package io.wgfabric.javalin.cli;

import io.wgfabric.agent.ControlException;
import io.wgfabric.api.RequestId;
import io.wgfabric.core.wire.Version;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.ServiceLoader;
import java.util.logging.Level;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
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
public final class FabricCommand {

    /** The text before each error message for people. */
    static final String PREFIX = "fabric: ";

    /** The subcommands in the order of the help; other modules add theirs. */
    private static final List<String> SUBCOMMANDS = List.of(
            "server",
            "token",
            "node",
            "peer",
            "device",
            "mesh",
            "policy",
            "dns",
            "status",
            "operator",
            "key",
            "time",
            "audit",
            "backup",
            "restore",
            "ipam",
            "doctor",
            "context",
            "completion");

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
            return new String[] {"fabric " + Version.text()};
        }
    }

    @Option(names = "--verbose", scope = ScopeType.INHERIT, description = "Log more, and show stack traces of errors.")
    private boolean verbose;

    private FabricCommand() {}

    /**
     * Returns the command, ready to execute.
     *
     * @param arguments the arguments of the command line. If the first one is a subcommand, only that one is loaded,
     *     otherwise all: to read the options of all takes longer than most commands, and an agent would keep them in
     *     memory as long as it runs.
     */
    public static CommandLine commandLine(String... arguments) {
        FabricCommand root = new FabricCommand();
        CommandLine line = new CommandLine(root);
        Object named = arguments.length == 0 ? null : subcommand(arguments[0]);
        if (named == null || named instanceof CompletionCommand) {
            SUBCOMMANDS.forEach(name -> line.addSubcommand(subcommand(name)));
            for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
                line.addSubcommand(provider.command());
            }
        } else {
            line.addSubcommand(named);
        }
        // This comes after the subcommands were added, since they would inherit it.
        line.getCommandSpec().usageMessage().footerHeading("%nExamples:%n").footer(EXAMPLES);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setColorScheme(Help.defaultColorScheme(Colour.isOn() ? Ansi.ON : Ansi.OFF));
        line.setExecutionStrategy(parsed -> {
            Logs.configure(root.verbose ? Level.FINE : Level.INFO, root.verbose);
            return new CommandLine.RunLast().execute(parsed);
        });
        line.setParameterExceptionHandler(FabricCommand::misused);
        line.setExecutionExceptionHandler((e, command, parsed) -> failed(e, command, root.verbose));
        return line;
    }

    private static @Nullable Object subcommand(String name) {
        return switch (name) {
            case "server" -> new ServerCommand();
            case "token" -> new TokenCommand();
            case "node" -> new NodeCommand();
            case "peer" -> new PeerCommand();
            case "mesh" -> new MeshCommand();
            case "policy" -> new PolicyCommand();
            case "device" -> new DeviceCommand();
            case "dns" -> new DnsCommand();
            case "status" -> new StatusCommand();
            case "operator" -> new OperatorCommand();
            case "key" -> new KeyCommand();
            case "time" -> new TimeCommand();
            case "audit" -> new AuditCommand();
            case "backup" -> new BackupCommand();
            case "restore" -> new RestoreCommand();
            case "ipam" -> new IpamCommand();
            case "doctor" -> new DoctorCommand();
            case "context" -> new ContextCommand();
            case "completion" -> new CompletionCommand();
            default -> null;
        };
    }

    private static int misused(ParameterException e, String[] arguments) {
        CommandLine command = e.getCommandLine();
        String help = "see '" + command.getCommandSpec().qualifiedName() + " --help'";
        List<String> meant = e instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        command.getErr()
                .println(PREFIX + OneLine.of(e) + "; "
                        + (meant.isEmpty() ? "" : "did you mean " + String.join(" or ", meant) + "? ") + help);
        return CommandLine.ExitCode.USAGE;
    }

    private static int failed(Exception e, CommandLine command, boolean verbose) {
        PrintWriter err = command.getErr();
        // A malformed value, such as a name or a port, is wrong usage like an unknown option.
        boolean misused = OneLine.unwrap(e) instanceof IllegalArgumentException;
        String help = misused ? "; see '" + command.getCommandSpec().qualifiedName() + " --help'" : "";
        RequestId request = OneLine.unwrap(e) instanceof ControlException refused ? refused.request() : null;
        Logs.say(err, Level.SEVERE, PREFIX, OneLine.of(e) + help, request);
        if (verbose) {
            e.printStackTrace(err);
        }
        return misused ? CommandLine.ExitCode.USAGE : CommandLine.ExitCode.SOFTWARE;
    }

    public static void main(String[] arguments) {
        // Without a locale Java would print question marks for the blocks of a QR code.
        int status = commandLine(arguments)
                .setOut(new PrintWriter(System.out, true, StandardCharsets.UTF_8))
                .execute(arguments);
        // Before Java ends it waits 0.3 s for a thread in native code, and the HTTP client of Java 17 cannot be closed.
        // A node's own clients stay, since it may say good-bye on its way out.
        if (arguments.length < 2 || !List.of("init", "join", "run").contains(arguments[1])) {
            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().endsWith("-SelectorManager"))
                    .forEach(Thread::interrupt);
        }
        System.exit(status);
    }
}
