package io.wgfabric.javalin.cli;

import static io.wgfabric.javalin.cli.ClientOptions.encode;

import io.wgfabric.api.AccessPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric policy}, which manages the access policy (ACL). */
@Command(
        name = "policy",
        description = "Say who may reach what. Without a policy every node reaches every other.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric policy set policy.yaml",
            "  fabric policy explain web-1 db-1 tcp/5432",
        })
@Subcommands({
    PolicyCommand.SetCommand.class,
    PolicyCommand.ShowCommand.class,
    PolicyCommand.TestCommand.class,
    PolicyCommand.ExplainCommand.class,
    PolicyCommand.HistoryCommand.class,
    PolicyCommand.RevertCommand.class
})
final class PolicyCommand {
    private static final String PATH = "/v1/policy";

    /** The largest policy that the managers accept, in bytes. */
    private static final long MAX_BYTES = 64 << 10;

    /** Base class of the subcommands that call the policy API. */
    abstract static class PolicySubcommand extends ApiCommand {
        JsonNode call(String method, String path, @Nullable Object body) throws IOException {
            return client.call(method, PATH + path, body);
        }
    }

    private static AccessPolicy read(Path file) throws IOException {
        return YamlCodec.convert(YamlCodec.read(file, MAX_BYTES, "rules"), AccessPolicy.class, file);
    }

    @Command(
            name = "set",
            description = "Bring a policy into force, if it passes the tests in it. What no rule opens is closed.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy set policy.yaml")
    static final class SetCommand extends PolicySubcommand {
        @Parameters(paramLabel = "FILE", description = "YAML or JSON; docs/POLICY.md has its form.")
        private Path file = Path.of("");

        @Override
        public Integer call() throws IOException {
            JsonNode effect = call("PUT", "", read(file));
            printer.print(effect, () -> "The policy is in force: " + formatSummary(effect));
            return 0;
        }
    }

    private static String formatSummary(JsonNode effect) {
        int tests = effect.path("tests").asInt();
        return pluralize(effect.path("rules").asInt(), "rule")
                + (tests == 0 ? "" : ", " + pluralize(tests, "test") + " passed") + ".\n" + formatImpact(effect);
    }

    private static String pluralize(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    private static String formatImpact(JsonNode effect) {
        return effect.path("pairs").isMissingNode()
                ? ""
                : "It closes something between " + effect.path("closed") + " of " + effect.path("pairs")
                        + " pairs of nodes, and opens something between " + effect.path("opened") + ".\n";
    }

    @Command(
            name = "test",
            description = "Try a policy: its tests, and what it would change. Nothing changes.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy test policy.yaml")
    static final class TestCommand extends PolicySubcommand {
        @Parameters(paramLabel = "FILE", description = "YAML or JSON; docs/POLICY.md has its form.")
        private Path file = Path.of("");

        @Override
        public Integer call() throws IOException {
            JsonNode effect = call("POST", "/test", read(file));
            JsonNode failures = effect.path("failures");
            printer.print(effect, () -> {
                StringBuilder text = new StringBuilder();
                failures.forEach(failure -> text.append(failure.asString()).append('\n'));
                return text + (failures.isEmpty() ? "It can be set: " + formatSummary(effect) : "");
            });
            return failures.isEmpty() ? 0 : 1;
        }
    }

    @Command(
            name = "show",
            description =
                    "Show the policy that is in force, as 'fabric policy set' takes it, and who does not keep to it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy show > policy.yaml")
    static final class ShowCommand extends PolicySubcommand {
        @Override
        public Integer call() throws IOException {
            JsonNode response = call("GET", "", null);
            printer.print(response, () -> format(response));
            return 0;
        }

        private static String format(JsonNode response) {
            JsonNode policy = response.path("policy");
            if (policy.isMissingNode()) {
                return "# There is no policy: every node reaches every other.\n";
            }
            StringBuilder text = new StringBuilder(512);
            text.append("# version ").append(response.path("version"));
            text.append(", set by ").append(response.path("by").asString());
            text.append(" at ").append(response.path("since").asString()).append('\n');
            response.path("unfiltered")
                    .forEach(node -> text.append("# ")
                            .append(node.path("name").asString())
                            .append(" lets in everything: ")
                            .append(node.path("why").asString())
                            .append('\n'));
            return text.append(YamlCodec.format(policy)).toString();
        }
    }

    @Command(
            name = "explain",
            description = "Say whether one reaches a port of another, and by which rule.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric policy explain web-1 db-1 tcp/5432", "  fabric policy explain web-1 192.168.7.9 icmp"})
    static final class ExplainCommand extends PolicySubcommand {
        @Parameters(index = "0", paramLabel = "FROM", description = "A node's name, id or address.")
        private String from = "";

        @Parameters(
                index = "1",
                paramLabel = "TO",
                description = "The same; or an address or network behind nodes, or 'internet'.")
        private String to = "";

        @Parameters(index = "2", paramLabel = "PROTO/PORT", description = "Such as tcp/5432, udp/53 or icmp.")
        private String port = "";

        @Override
        public Integer call() throws IOException {
            JsonNode response =
                    call("GET", "/explain?from=" + encode(from) + "&to=" + encode(to) + "&port=" + encode(port), null);
            printer.print(
                    response,
                    () -> (response.path("open").asBoolean() ? "open: " : "closed: ")
                            + response.path("why").asString()
                            + '\n');
            return 0;
        }
    }

    @Command(
            name = "history",
            description = "List the newest policies, the one in force last.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy history")
    static final class HistoryCommand extends PolicySubcommand {
        @Override
        public Integer call() throws IOException {
            JsonNode versions = call("GET", "/versions", null).path("versions");
            printer.print(versions, () -> {
                Instant now = Instant.now();
                TextTable table = new TextTable("VERSION", "SET", "BY", "RULES");
                versions.forEach(version -> table.row(
                        version.path("version").asString(),
                        TimeFormat.formatRelative(version.path("since").asString(), now),
                        version.path("by").asString(),
                        version.path("rules").isMissingNode()
                                ? "none: all is open"
                                : version.path("rules").asString()));
                return table.toString();
            });
            return 0;
        }
    }

    @Command(
            name = "revert",
            description = "Bring an earlier policy back into force; it gets a new number.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric policy revert", "  fabric policy revert 0      no policy: all is open"})
    static final class RevertCommand extends PolicySubcommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "VERSION",
                description = "As 'fabric policy history' has it; the one before if left out, 0 for no policy.")
        private @Nullable Integer version;

        @Override
        public Integer call() throws IOException {
            JsonNode versions = call("GET", "/versions", null).path("versions");
            int newest = versions.isEmpty()
                    ? 0
                    : versions.get(versions.size() - 1).path("version").asInt();
            int target = version == null ? newest - 1 : version;
            JsonNode match = versions.valueStream()
                    .filter(entry -> entry.path("version").asInt() == target)
                    .findFirst()
                    .orElse(null);
            if (target < 0 || (target > 0 && match == null)) {
                throw new IllegalArgumentException("there is no version " + target + "; see 'fabric policy history'");
            }
            JsonNode policy = match == null || match.path("policy").isMissingNode() ? null : match.path("policy");
            JsonNode effect = policy == null ? call("DELETE", "", null) : call("PUT", "", policy);
            printer.print(
                    effect,
                    () -> policy == null
                            ? "There is no policy any more: every node reaches every other.\n" + formatImpact(effect)
                            : "The policy of version " + target + " is in force: " + formatSummary(effect));
            return 0;
        }
    }
}
