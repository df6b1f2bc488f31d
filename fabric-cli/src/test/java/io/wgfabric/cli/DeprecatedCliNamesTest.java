package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class DeprecatedCliNamesTest {
    /** Parses a command line the way the CLI does. Only the subcommands that it names are loaded. */
    private static List<CommandLine> parse(String line) {
        String[] arguments = line.split(" ");
        return RootCommand.commandLine(arguments).parseArgs(arguments).asCommandLineList();
    }

    private static List<String> describe(List<CommandLine> commands) {
        return commands.stream()
                .map(command -> command.getCommandName()
                        + command.getParseResult().matchedArgs().stream()
                                .map(arg -> arg + "=" + arg.originalStringValues())
                                .toList())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "apply f.yaml %s, --plan, --dry-run",
        "audit --follow %s cursor, --place, --cursor-file",
        "audit %s=cursor, --place, --cursor-file",
        "device add d1 %s, --exit, --use-exit-node",
        "device add d1 %s, --same-site, --standby",
        "device import wg0.conf --gateway m1 %s, --no-exit, --allow-no-exit-node",
        "key retire --yes %s, authority, ca",
        "key retire %s, config, netmap",
        "key rotate %s, authority, ca",
        "key rotate --context config %s, config, netmap",
        "node %s renew, renew, readmit",
        "node routes r1 %s, --same-site, --standby",
        "--verbose peer %s hub, offer, advertise-routes",
        "peer %s names, exit, exit-node",
        "peer --verbose %s off, names, hosts-file",
        "peer join --token t %s, --then-exit, --setup-only",
        "server init %s, --then-exit, --setup-only",
        "server join --token t %s, --then-exit, --setup-only",
    })
    void formerNameIsHiddenAlias(String line, String former, String current) {
        List<CommandLine> commands = parse(line.formatted(former));

        assertEquals(describe(parse(line.formatted(current))), describe(commands));
        for (CommandLine command : commands) {
            assertFalse(command.getSubcommands().containsKey(former));
            assertFalse(command.getCommandSpec().optionsMap().containsKey(former));
        }
    }

    @ParameterizedTest
    @CsvSource({"key rotate --context config token, config", "peer exit names, names", "node renew renew, renew"})
    void valueThatEqualsFormerNameIsUnchanged(String line, String value) {
        CommandLine command = parse(line).get(2);

        assertEquals(
                List.of(value), command.getParseResult().matchedArgs().get(0).originalStringValues());
    }
}
