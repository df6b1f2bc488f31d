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

/** {@code fabric policy}: the access policy. */
@Command(
        name = "policy",
        description = "Say who may reach what. Without a policy every node reaches every other.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric policy set policy.yaml",
            "  fabric policy explain web-1 db-1 tcp/5432",
        })
@Subcommands({
    PolicyCommand.Change.class,
    PolicyCommand.Show.class,
    PolicyCommand.Test.class,
    PolicyCommand.Explain.class,
    PolicyCommand.History.class,
    PolicyCommand.Revert.class
})
final class PolicyCommand {
    private static final String PATH = "/v1/policy";

    /** The largest policy that the managers accept, in bytes. */
    private static final long MAX_BYTES = 64 << 10;

    /** A command that asks the managers about policies. */
    abstract static class About extends Inquiry {
        JsonNode call(String method, String path, @Nullable Object body) throws IOException {
            return managers.call(method, PATH + path, body);
        }
    }

    private static AccessPolicy read(Path file) throws IOException {
        return Yaml.as(Yaml.read(file, MAX_BYTES, "rules"), AccessPolicy.class, file);
    }

    @Command(
            name = "set",
            description = "Bring a policy into force, if it passes the tests in it. What no rule opens is closed.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy set policy.yaml")
    static final class Change extends About {
        @Parameters(paramLabel = "FILE", description = "YAML or JSON; docs/POLICY.md has its form.")
        private Path file = Path.of("");

        @Override
        public Integer call() throws IOException {
            JsonNode effect = call("PUT", "", read(file));
            printer.print(effect, () -> "The policy is in force: " + effect(effect));
            return 0;
        }
    }

    private static String effect(JsonNode effect) {
        int tests = effect.path("tests").asInt();
        return count(effect.path("rules").asInt(), "rule") + (tests == 0 ? "" : ", " + count(tests, "test") + " passed")
                + ".\n" + change(effect);
    }

    private static String count(int number, String what) {
        return number + " " + what + (number == 1 ? "" : "s");
    }

    private static String change(JsonNode effect) {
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
    static final class Test extends About {
        @Parameters(paramLabel = "FILE", description = "YAML or JSON; docs/POLICY.md has its form.")
        private Path file = Path.of("");

        @Override
        public Integer call() throws IOException {
            JsonNode effect = call("POST", "/test", read(file));
            JsonNode failures = effect.path("failures");
            printer.print(effect, () -> {
                StringBuilder text = new StringBuilder();
                failures.forEach(failure -> text.append(failure.asString()).append('\n'));
                return text + (failures.isEmpty() ? "It can be set: " + effect(effect) : "");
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
    static final class Show extends About {
        @Override
        public Integer call() throws IOException {
            JsonNode answer = call("GET", "", null);
            printer.print(answer, () -> text(answer));
            return 0;
        }

        private static String text(JsonNode answer) {
            JsonNode policy = answer.path("policy");
            if (policy.isMissingNode()) {
                return "# There is no policy: every node reaches every other.\n";
            }
            StringBuilder text = new StringBuilder(512);
            text.append("# version ").append(answer.path("version"));
            text.append(", set by ").append(answer.path("by").asString());
            text.append(" at ").append(answer.path("since").asString()).append('\n');
            answer.path("unfiltered")
                    .forEach(node -> text.append("# ")
                            .append(node.path("name").asString())
                            .append(" lets in everything: ")
                            .append(node.path("why").asString())
                            .append('\n'));
            return text.append(Yaml.of(policy)).toString();
        }
    }

    @Command(
            name = "explain",
            description = "Say whether one reaches a port of another, and by which rule.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric policy explain web-1 db-1 tcp/5432", "  fabric policy explain web-1 192.168.7.9 icmp"})
    static final class Explain extends About {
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
            JsonNode answer =
                    call("GET", "/explain?from=" + encode(from) + "&to=" + encode(to) + "&port=" + encode(port), null);
            printer.print(
                    answer,
                    () -> (answer.path("open").asBoolean() ? "open: " : "closed: ")
                            + answer.path("why").asString()
                            + '\n');
            return 0;
        }
    }

    @Command(
            name = "history",
            description = "List the newest policies, the one in force last.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric policy history")
    static final class History extends About {
        @Override
        public Integer call() throws IOException {
            JsonNode versions = call("GET", "/versions", null).path("versions");
            printer.print(versions, () -> {
                Instant now = Instant.now();
                TextTable table = new TextTable("VERSION", "SET", "BY", "RULES");
                versions.forEach(version -> table.row(
                        version.path("version").asString(),
                        HumanTime.relative(version.path("since").asString(), now),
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
    static final class Revert extends About {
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
            int wanted = version == null ? newest - 1 : version;
            JsonNode found = versions.valueStream()
                    .filter(each -> each.path("version").asInt() == wanted)
                    .findFirst()
                    .orElse(null);
            if (wanted < 0 || (wanted > 0 && found == null)) {
                throw new IllegalArgumentException("there is no version " + wanted + "; see 'fabric policy history'");
            }
            JsonNode policy = found == null || found.path("policy").isMissingNode() ? null : found.path("policy");
            JsonNode effect = policy == null ? call("DELETE", "", null) : call("PUT", "", policy);
            printer.print(
                    effect,
                    () -> policy == null
                            ? "There is no policy any more: every node reaches every other.\n" + change(effect)
                            : "The policy of version " + wanted + " is in force: " + effect(effect));
            return 0;
        }
    }
}
