package io.wgfabric.cli;

import io.wgfabric.api.internal.RequestId;
import io.wgfabric.cli.apply.ApplyCommand;
import io.wgfabric.cli.audit.AuditCommand;
import io.wgfabric.cli.cluster.BackupCommand;
import io.wgfabric.cli.cluster.ClusterStatusCommand;
import io.wgfabric.cli.cluster.ClusterTimeCommand;
import io.wgfabric.cli.devices.DeviceCommand;
import io.wgfabric.cli.dns.DnsCommand;
import io.wgfabric.cli.doctor.DoctorCommand;
import io.wgfabric.cli.flows.FlowsCommand;
import io.wgfabric.cli.identity.CliContextCommand;
import io.wgfabric.cli.identity.OperatorCredentialCommand;
import io.wgfabric.cli.identity.UserCommand;
import io.wgfabric.cli.ipam.IpamCommand;
import io.wgfabric.cli.keys.CaCommand;
import io.wgfabric.cli.keys.SigningKeyCommand;
import io.wgfabric.cli.logging.ConsoleLogging;
import io.wgfabric.cli.mesh.MeshSettingsCommand;
import io.wgfabric.cli.nodes.NodeCommand;
import io.wgfabric.cli.output.ErrorMessageFormatter;
import io.wgfabric.cli.output.Terminal;
import io.wgfabric.cli.policy.AccessPolicyCommand;
import io.wgfabric.cli.services.ServiceCommand;
import io.wgfabric.cli.support.LazySubcommands;
import io.wgfabric.cli.tenants.TenantCommand;
import io.wgfabric.cli.tokens.TokenCommand;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.HttpClientGroup;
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

/** The root {@code fabric} command. Exit status: 0 for success, 1 for a failure or rejection, 2 for a usage error. */
@Command(
        name = "fabric",
        mixinStandardHelpOptions = true,
        versionProvider = RootCommand.VersionProvider.class,
        scope = ScopeType.INHERIT,
        sortOptions = false,
        usageHelpAutoWidth = true,
        synopsisSubcommandLabel = "COMMAND",
        description = "A self-managing WireGuard network with replicated managers,"
                + " join tokens and signed configuration.")
@LazySubcommands({
    ServerCommand.class,
    TokenCommand.class,
    NodeCommand.class,
    UserCommand.class,
    PeerCommand.class,
    DeviceCommand.class,
    MeshSettingsCommand.class,
    AccessPolicyCommand.class,
    DnsCommand.class,
    ServiceCommand.class,
    TenantCommand.class,
    ApplyCommand.class,
    ApplyCommand.ExportCommand.class,
    ClusterStatusCommand.class,
    OperatorCredentialCommand.class,
    SigningKeyCommand.class,
    CaCommand.class,
    ClusterTimeCommand.class,
    FlowsCommand.class,
    AuditCommand.class,
    BackupCommand.class,
    RestoreBackupCommand.class,
    IpamCommand.class,
    DoctorCommand.class,
    CliContextCommand.class,
    ShellCompletionCommand.class
})
public final class RootCommand {

    /** The commands that need a manager's libraries. The native executable passes them to the JVM launcher. */
    public static final List<Class<?>> SERVER_COMMANDS = List.of(ServerCommand.class, RestoreBackupCommand.class);

    static final String ERROR_PREFIX = "fabric: ";

    static final String EXAMPLES_HEADING = "%nExamples:%n";

    private static final String[] EXAMPLES = {
        "  fabric server init                     create a cluster on this host",
        "  fabric server join --token TOKEN       add this host as a manager",
        "  fabric peer join --token TOKEN         add this host as a peer",
        "  fabric token create --role peer        create a join token for one peer",
        "  fabric status                          show the cluster status",
        "  fabric doctor                          diagnose problems and suggest fixes",
    };

    static final class VersionProvider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {FabricMain.version()};
        }
    }

    @Option(
            names = "--verbose",
            scope = ScopeType.INHERIT,
            description = "Enable debug logging and print stack traces for errors.")
    private boolean verbose;

    private RootCommand() {}

    /** Returns whether the arguments select one of the {@link #SERVER_COMMANDS}. */
    public static boolean isServerCommand(String... arguments) {
        return FabricMain.commandWords(arguments).stream()
                .limit(1)
                .anyMatch(name -> SERVER_COMMANDS.stream()
                        .anyMatch(command -> LazySubcommandLoader.names(command).contains(name)));
    }

    /**
     * Builds the picocli parser for the given arguments. It has only the subcommands that they need. Without arguments,
     * it has all subcommands.
     */
    public static CommandLine commandLine(String... arguments) {
        RootCommand root = new RootCommand();
        CommandLine commandLine = new CommandLine(root);
        if (arguments.length == 0) {
            LazySubcommandLoader.addAll(commandLine);
        } else {
            LazySubcommandLoader.add(commandLine, List.of(arguments));
        }
        // Set the footer after adding the subcommands, which would otherwise inherit it.
        commandLine
                .getCommandSpec()
                .usageMessage()
                .footerHeading(EXAMPLES_HEADING)
                .footer(EXAMPLES);
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        commandLine.setColorScheme(Help.defaultColorScheme(Terminal.current().colorEnabled ? Ansi.ON : Ansi.OFF));
        ExecutionHandler handler = root.new ExecutionHandler();
        return commandLine
                .setExecutionStrategy(handler)
                .setParameterExceptionHandler(handler)
                .setExecutionExceptionHandler(handler);
    }

    /**
     * Executes a command and reports its errors. It is a class because CDS cannot archive lambdas of picocli's types.
     */
    private final class ExecutionHandler
            implements IExecutionStrategy, IParameterExceptionHandler, IExecutionExceptionHandler {
        @Override
        public int execute(ParseResult parsed) {
            ConsoleLogging.configure(verbose ? Level.FINE : Level.INFO, verbose);
            return new CommandLine.RunLast().execute(parsed);
        }

        @Override
        public int handleParseException(ParameterException e, String[] arguments) {
            return reportUsageError(e);
        }

        @Override
        public int handleExecutionException(Exception e, CommandLine command, ParseResult parsed) {
            return reportFailure(e, command.getErr(), command.getCommandSpec().qualifiedName(), verbose);
        }
    }

    private static int reportUsageError(ParameterException e) {
        CommandLine command = e.getCommandLine();
        String hint = "see '" + command.getCommandSpec().qualifiedName() + " --help'";
        List<String> suggestions =
                e instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        String question = suggestions.isEmpty() ? "" : "did you mean " + String.join(" or ", suggestions) + "? ";
        command.getErr().println(ERROR_PREFIX + ErrorMessageFormatter.oneLine(e) + "; " + question + hint);
        return CommandLine.ExitCode.USAGE;
    }

    private static int reportFailure(Exception e, PrintWriter err, String command, boolean verbose) {
        // A malformed value, such as a name or port, is a usage error, like an unknown option.
        boolean isUsageError = ErrorMessageFormatter.unwrap(e) instanceof IllegalArgumentException;
        String hint = isUsageError ? "; see '" + command + " --help'" : "";
        RequestId requestId =
                ErrorMessageFormatter.unwrap(e) instanceof ControlPlaneException rejection ? rejection.request() : null;
        ConsoleLogging.printMessage(
                err, Level.SEVERE, ERROR_PREFIX, ErrorMessageFormatter.oneLine(e) + hint, requestId);
        if (verbose) {
            e.printStackTrace(err);
        }
        return isUsageError ? CommandLine.ExitCode.USAGE : CommandLine.ExitCode.SOFTWARE;
    }

    /** Returns a UTF-8 writer. Without a locale, Java would print the blocks of a QR code as question marks. */
    private static PrintWriter utf8Writer(PrintStream stream) {
        return new PrintWriter(stream, true, StandardCharsets.UTF_8);
    }

    static int run(String[] arguments) {
        // Stop picocli from scanning the class path for Groovy and from loading converters for unused types.
        System.setProperty("picocli.disable.closures", "true");
        System.setProperty("picocli.converters.excludes", "java.(sql|time).[^DI].*");
        int status = commandLine(arguments)
                .setOut(utf8Writer(System.out))
                .setErr(utf8Writer(System.err))
                .execute(arguments);
        // A node keeps its clients, because it may deregister during shutdown.
        if (!FabricMain.startsNode(arguments)) {
            HttpClientGroup.shutDownAll();
        }
        return status;
    }
}
