package io.wgfabric.cli.admin;

import static io.wgfabric.cli.support.ClientOptions.encode;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.net.Address;
import io.wgfabric.cli.output.ConfirmationPrompt;
import io.wgfabric.cli.output.TableCells;
import io.wgfabric.cli.output.Terminal;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.output.YamlCodec;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.Subcommands;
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
        description = "Create, list and revoke join tokens.",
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
public final class TokenCommand {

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
                throw new TypeConversionException("'" + text + "' must be a number or 'unlimited'");
            }
            throw new TypeConversionException("must be at least 1, or 'unlimited'");
        }
    }

    @Command(
            name = "create",
            description = "Create a join token and print the command to run on the joining host.",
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
                description = "Role of the joining node: peer, device or manager (alias: mgmt).")
        private Role role = Role.PEER;

        @Option(
                names = "--ttl",
                paramLabel = "DURATION",
                defaultValue = "1h",
                converter = TimeFormat.DurationConverter.class,
                description = "Token lifetime, e.g. 15m or 7d. Default: 1h.")
        private Duration ttl = Duration.ofHours(1);

        @Option(
                names = "--uses",
                paramLabel = "N",
                defaultValue = "1",
                converter = UsesConverter.class,
                description = "Number of nodes that can join with the token, or 'unlimited'. Default: 1.")
        private int uses = 1;

        @Option(
                names = "--tag",
                paramLabel = "TAG",
                description = "Tag to assign to joining nodes, e.g. site=berlin. Repeatable.")
        private List<String> tags = List.of();

        @Option(
                names = "--address",
                paramLabel = "IP",
                converter = AddressConverter.class,
                description = "Fixed overlay address for the single joining node. Default: allocated from the pool.")
        private @Nullable Address address;

        @Option(
                names = "--ephemeral",
                description =
                        "Make joining nodes ephemeral: they are removed after being offline for the grace period.")
        private boolean ephemeral;

        @Option(
                names = "--grace",
                paramLabel = "DURATION",
                converter = TimeFormat.DurationConverter.class,
                description = "How long an ephemeral node may be offline before it is removed. Default: 5m.")
        private @Nullable Duration grace;

        @Option(
                names = "--not-before",
                paramLabel = "TIMESTAMP",
                converter = TimeFormat.InstantConverter.class,
                description = "Time at which the token becomes valid and --ttl starts,"
                        + " e.g. 2026-03-01T08:00:00Z. Default: now.")
        private @Nullable Instant notBefore;

        @Option(names = "--needs-approval", description = "Keep joining nodes pending until 'fabric node approve'.")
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
            return "Token " + token.path("id").asString() + " admits " + quantity
                    + (notYetValid ? " from " + token.path("notBefore").asString() : "") + " until "
                    + token.path("expires").asString() + ".\n"
                    + (token.path("needsApproval").asBoolean()
                            ? "Each node stays pending until an operator runs: fabric node approve NODE\n"
                            : "")
                    + (device ? "Open this link on the device" : "Run this command on the joining host") + ":\n\n    "
                    + joinCommand + "\n\n"
                    + (device && Terminal.isStdoutTty()
                            ? QrImage.of(joinCommand).map(QrImage::text).orElse("")
                            : "");
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List join tokens. Their secrets are not shown.",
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
            description = "Show a join token and the nodes that joined with it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric token show t-0123456789abc")
    static final class ShowCommand extends ApiCommand {
        @Parameters(paramLabel = "ID", description = "Token ID.")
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
            description = "Revoke a join token so that no more nodes can join with it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric token revoke t-0123456789abc --cascade")
    static final class RevokeCommand extends ApiCommand {
        @Parameters(paramLabel = "ID", description = "Token ID.")
        private String id = "";

        @Option(names = "--cascade", description = "Also quarantine the nodes that joined with the token.")
        private boolean cascade;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            if (cascade) {
                confirmation.require("Revoke token " + id + " and quarantine all nodes that joined with it?");
            }
            JsonNode token = client.call("DELETE", "/v1/tokens/" + encode(id) + "?cascade=" + cascade, null);
            printer.print(
                    token,
                    () -> "Revoked token " + token.path("id").asString()
                            + (cascade ? " and quarantined the nodes that joined with it" : "") + ".\n");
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
                        token.path("needsApproval").asBoolean() ? "required" : "no"));
            }
            table.row(row);
        }
        return table.toString();
    }
}
