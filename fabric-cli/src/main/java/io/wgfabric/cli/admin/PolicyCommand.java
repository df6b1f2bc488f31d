package io.wgfabric.cli.admin;

import static io.wgfabric.cli.support.ClientOptions.encode;

import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.output.YamlCodec;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.Subcommands;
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
        description = "Manage the access policy (ACL). Without a policy, all traffic between nodes is allowed.",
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
public final class PolicyCommand {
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
            description = "Apply an access policy if its tests pass. Traffic that no rule allows is denied.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy set policy.yaml")
    static final class SetCommand extends PolicySubcommand {
        @Parameters(paramLabel = "FILE", description = "Policy file in YAML or JSON. See docs/POLICY.md.")
        private Path file = Path.of("");

        @Override
        public Integer call() throws IOException {
            JsonNode effect = call("PUT", "", read(file));
            printer.print(effect, () -> "Applied the policy: " + formatSummary(effect));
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
                : "Access is reduced for " + effect.path("closed") + " of " + effect.path("pairs")
                        + " node pairs and extended for " + effect.path("opened") + ".\n";
    }

    @Command(
            name = "test",
            description = "Run a policy's tests and show its impact without applying it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy test policy.yaml")
    static final class TestCommand extends PolicySubcommand {
        @Parameters(paramLabel = "FILE", description = "Policy file in YAML or JSON. See docs/POLICY.md.")
        private Path file = Path.of("");

        @Override
        public Integer call() throws IOException {
            JsonNode effect = call("POST", "/test", read(file));
            JsonNode failures = effect.path("failures");
            printer.print(effect, () -> {
                StringBuilder text = new StringBuilder();
                failures.forEach(failure -> text.append(failure.asString()).append('\n'));
                return text + (failures.isEmpty() ? "The policy is valid: " + formatSummary(effect) : "");
            });
            return failures.isEmpty() ? 0 : 1;
        }
    }

    @Command(
            name = "show",
            description = "Show the active policy in the format of 'fabric policy"
                    + " set', and any nodes that do not enforce it.",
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
                return "# No policy is set: all traffic between nodes is allowed.\n";
            }
            StringBuilder text = new StringBuilder(512);
            text.append("# version ").append(response.path("version"));
            text.append(", set by ").append(response.path("by").asString());
            text.append(" at ").append(response.path("since").asString()).append('\n');
            response.path("unfiltered")
                    .forEach(node -> text.append("# ")
                            .append(node.path("name").asString())
                            .append(" does not enforce the policy: ")
                            .append(node.path("why").asString())
                            .append('\n'));
            return text.append(YamlCodec.format(policy)).toString();
        }
    }

    @Command(
            name = "explain",
            description = "Show whether a connection is allowed, and by which rule.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric policy explain web-1 db-1 tcp/5432", "  fabric policy explain web-1 192.168.7.9 icmp"})
    static final class ExplainCommand extends PolicySubcommand {
        @Parameters(index = "0", paramLabel = "FROM", description = "Source: a node name, ID or address.")
        private String from = "";

        @Parameters(
                index = "1",
                paramLabel = "TO",
                description = "Destination: a node name, ID or address, an address"
                        + " or prefix in a routed subnet, or 'internet'.")
        private String to = "";

        @Parameters(
                index = "2",
                paramLabel = "PROTO/PORT",
                description = "Protocol and port, e.g. tcp/5432, udp/53 or icmp.")
        private String port = "";

        @Override
        public Integer call() throws IOException {
            JsonNode response =
                    call("GET", "/explain?from=" + encode(from) + "&to=" + encode(to) + "&port=" + encode(port), null);
            printer.print(
                    response,
                    () -> (response.path("open").asBoolean() ? "allowed: " : "denied: ")
                            + response.path("why").asString()
                            + '\n');
            return 0;
        }
    }

    @Command(
            name = "history",
            description = "List recent policy versions. The last one is active.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy history")
    static final class HistoryCommand extends PolicySubcommand {
        @Override
        public Integer call() throws IOException {
            JsonNode versions = call("GET", "/versions", null).path("versions");
            printer.print(versions, () -> {
                Instant now = Instant.now();
                TextTable table = new TextTable("VERSION", "CREATED", "AUTHOR", "RULES");
                versions.forEach(version -> table.row(
                        version.path("version").asString(),
                        TimeFormat.formatRelative(version.path("since").asString(), now),
                        version.path("by").asString(),
                        version.path("rules").isMissingNode()
                                ? "none (allow all)"
                                : version.path("rules").asString()));
                return table.toString();
            });
            return 0;
        }
    }

    @Command(
            name = "revert",
            description = "Restore an earlier policy as a new version.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric policy revert", "  fabric policy revert 0      remove the policy and allow all traffic"
            })
    static final class RevertCommand extends PolicySubcommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "VERSION",
                description =
                        "Version from 'fabric policy history', or 0 for no policy. Default: the previous version.")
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
                throw new IllegalArgumentException(
                        "policy version " + target + " not found; see 'fabric policy history'");
            }
            JsonNode policy = match == null || match.path("policy").isMissingNode() ? null : match.path("policy");
            JsonNode effect = policy == null ? call("DELETE", "", null) : call("PUT", "", policy);
            printer.print(
                    effect,
                    () -> policy == null
                            ? "Removed the policy: all traffic between nodes is allowed.\n" + formatImpact(effect)
                            : "Restored policy version " + target + ": " + formatSummary(effect));
            return 0;
        }
    }
}
