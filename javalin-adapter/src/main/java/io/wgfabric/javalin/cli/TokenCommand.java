package io.wgfabric.javalin.cli;

import static io.wgfabric.javalin.cli.ClientOptions.encode;

import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.manager.devices.QrImage;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric token}, which manages join tokens. */
@Command(
        name = "token",
        description = "Make, list and revoke join tokens.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric token create --role peer",
            "  fabric token revoke t-0123456789abc",
        })
@Subcommands({
    TokenCommand.CreateCommand.class,
    TokenCommand.ListCommand.class,
    TokenCommand.ShowCommand.class,
    TokenCommand.RevokeCommand.class
})
final class TokenCommand {

    static final class RoleConverter implements ITypeConverter<Role> {
        @Override
        public Role convert(String text) {
            try {
                return Role.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Converts an IP address literal. */
    static final class AddressConverter implements ITypeConverter<Address> {
        @Override
        public Address convert(String text) {
            try {
                return Address.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Converts a positive number, or {@code unlimited} to 0. */
    static final class UsesConverter implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            if (text.equals("unlimited")) {
                return 0;
            }
            try {
                int uses = Integer.parseInt(text);
                if (uses > 0) {
                    return uses;
                }
            } catch (NumberFormatException e) {
                throw new TypeConversionException("'" + text + "' is neither a number nor 'unlimited'");
            }
            throw new TypeConversionException("a token has at least one use; for any number say 'unlimited'");
        }
    }

    @Command(
            name = "create",
            description = "Make a join token and print the line to run on the machine that shall join.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric token create --role peer",
                "  fabric token create --role peer --ttl 7d --uses unlimited --tag site=berlin",
                "  fabric token create --role peer --address 10.120.0.10",
                "  fabric token create --role peer --uses 20 --needs-approval",
                "  fabric token create --role peer --not-before 2026-03-01T08:00:00Z",
                "  fabric token create --role manager",
            })
    static final class CreateCommand extends ApiCommand {
        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE",
                converter = RoleConverter.class,
                description = "peer, device or manager (also: mgmt).")
        private Role role = Role.PEER;

        @Option(
                names = "--ttl",
                paramLabel = "TIME",
                defaultValue = "1h",
                converter = TimeFormat.DurationConverter.class,
                description = "How long it admits: 90s, 15m, 1h, 7d; 1h if left out.")
        private Duration ttl = Duration.ofHours(1);

        @Option(
                names = "--uses",
                paramLabel = "N",
                defaultValue = "1",
                converter = UsesConverter.class,
                description = "How many nodes it admits, or 'unlimited'; 1 if left out.")
        private int uses = 1;

        @Option(names = "--tag", paramLabel = "TAG", description = "A tag for the nodes that join with it; repeatable.")
        private List<String> tags = List.of();

        @Option(
                names = "--address",
                paramLabel = "IP",
                converter = AddressConverter.class,
                description = "A fixed overlay address for the one node.")
        private @Nullable Address address;

        @Option(names = "--ephemeral", description = "Nodes that join with it go when they have been away for long.")
        private boolean ephemeral;

        @Option(
                names = "--grace",
                paramLabel = "TIME",
                converter = TimeFormat.DurationConverter.class,
                description = "How long ephemeral nodes may be away; 5m if left out.")
        private @Nullable Duration grace;

        @Option(
                names = "--not-before",
                paramLabel = "WHEN",
                converter = TimeFormat.InstantConverter.class,
                description = "From when it admits: 2026-03-01T08:00:00Z; from now on if left out. --ttl counts from"
                        + " then.")
        private @Nullable Instant notBefore;

        @Option(names = "--needs-approval", description = "Nodes that join with it wait for 'fabric node approve'.")
        private boolean needsApproval;

        @Override
        public Integer call() throws IOException {
            Long graceSeconds = grace == null ? null : grace.toSeconds();
            CreateTokenRequest body = new CreateTokenRequest(
                    role.text(),
                    ttl.toSeconds(),
                    uses,
                    tags,
                    address,
                    ephemeral,
                    notBefore,
                    needsApproval ? true : null,
                    graceSeconds);
            JsonNode token = client.call("POST", "/v1/tokens", body);
            printer.print(token, () -> format(token));
            return 0;
        }

        private static String format(JsonNode token) {
            int uses = token.path("uses").asInt();
            boolean notYetValid =
                    Instant.parse(token.path("notBefore").asString()).isAfter(Instant.now());
            String roleName = TableCells.role(token);
            boolean device = roleName.equals("device");
            String joinCommand = token.path("joinCommand").asString();
            String quantity = uses == 0
                    ? "any number of " + roleName + "s"
                    : uses == 1 ? "one " + roleName : uses + " " + roleName + "s";
            return "Token " + token.path("id").asString() + " admits " + quantity + " until "
                    + token.path("expires").asString()
                    + (notYetValid ? ", from " + token.path("notBefore").asString() + " on" : "")
                    + ".\n"
                    + (token.path("needsApproval").asBoolean()
                            ? "Each node waits until an operator runs: fabric node approve NODE\n"
                            : "")
                    + (device ? "Open on the device" : "Run on the machine") + " that shall join:\n\n    " + joinCommand
                    + "\n\n"
                    + (device && Terminal.isStdoutTty()
                            ? QrImage.of(joinCommand).map(QrImage::text).orElse("")
                            : "");
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List the join tokens, without what admits.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric token list", "  fabric token list -o wide"})
    static final class ListCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode tokens = client.list("/v1/tokens");
            printer.print(tokens, () -> table(tokens, printer.isWide()));
            return 0;
        }
    }

    @Command(
            name = "show",
            description = "Show one token and which nodes joined with it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric token show t-0123456789abc")
    static final class ShowCommand extends ApiCommand {
        @Parameters(paramLabel = "ID", description = "The token's id.")
        private String id = "";

        @Override
        public Integer call() throws IOException {
            JsonNode token = client.call("GET", "/v1/tokens/" + encode(id), null);
            printer.print(token, () -> YamlCodec.format(token));
            return 0;
        }
    }

    @Command(
            name = "revoke",
            description = "Make a token admit nobody any more.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric token revoke t-0123456789abc --cascade")
    static final class RevokeCommand extends ApiCommand {
        @Parameters(paramLabel = "ID", description = "The token's id.")
        private String id = "";

        @Option(names = "--cascade", description = "Also quarantine the nodes that joined with it.")
        private boolean cascade;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            if (cascade) {
                confirmation.require("Revoke token " + id + ", and cut off all nodes that joined with it?");
            }
            JsonNode token = client.call("DELETE", "/v1/tokens/" + encode(id) + "?cascade=" + cascade, null);
            printer.print(
                    token,
                    () -> "Token " + token.path("id").asString() + " is revoked"
                            + (cascade ? ", and the nodes that joined with it are quarantined" : "") + ".\n");
            return 0;
        }
    }

    private static final List<String> WIDE_COLUMNS =
            List.of("CREATED", "NOT BEFORE", "ADDRESS", "EPHEMERAL", "APPROVAL");

    static String table(JsonNode tokens, boolean wide) {
        Instant now = Instant.now();
        List<String> header = new ArrayList<>(List.of("ID", "ROLE", "STATE", "USES", "EXPIRES", "TAGS", "NODES"));
        if (wide) {
            header.addAll(WIDE_COLUMNS);
        }
        TextTable table = TextTable.of(header);
        for (JsonNode token : tokens) {
            int uses = token.path("uses").asInt();
            List<Object> row = new ArrayList<>(List.of(
                    token.path("id").asString(),
                    TableCells.role(token),
                    token.path("state").asString(),
                    token.path("used").asInt() + "/" + (uses == 0 ? "unlimited" : uses),
                    TimeFormat.formatRelative(token.path("expires").asString(), now),
                    TableCells.join(token.path("tags")),
                    token.path("nodes").size()));
            if (wide) {
                row.addAll(List.of(
                        TimeFormat.formatRelative(token.path("created").asString(""), now),
                        TimeFormat.formatRelative(token.path("notBefore").asString(""), now),
                        TableCells.text(token, "address"),
                        token.path("ephemeral").asBoolean() ? "yes" : "no",
                        token.path("needsApproval").asBoolean() ? "needed" : "no"));
            }
            table.row(row);
        }
        return table.toString();
    }
}
