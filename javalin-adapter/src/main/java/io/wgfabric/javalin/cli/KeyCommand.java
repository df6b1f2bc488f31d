package io.wgfabric.javalin.cli;

import io.wgfabric.api.SigningKeyType;
import io.wgfabric.core.wire.ApiRequests;
import java.io.IOException;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric key}, which manages the cluster's signing keys. */
@Command(
        name = "key",
        description = "List and rotate the keys that sign join tokens, configurations and certificates.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric key list", "  fabric key rotate token"})
@Subcommands({KeyCommand.ListCommand.class, KeyCommand.RotateCommand.class, KeyCommand.RetireCommand.class})
final class KeyCommand {

    static final class SigningKeyConverter implements ITypeConverter<SigningKeyType> {
        @Override
        public SigningKeyType convert(String text) {
            try {
                return SigningKeyType.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List the signing keys and how far their rotation is.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric key list")
    static final class ListCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode keys = client.list("/v1/signing-keys");
            printer.print(keys, () -> table(keys));
            return 0;
        }
    }

    @Command(
            name = "rotate",
            description = "Begin to sign with a new key; the old one is retired when nothing depends on it any more.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric key rotate token", "  fabric key rotate config", "  fabric key rotate authority"})
    static final class RotateCommand extends ApiCommand {
        @Parameters(
                paramLabel = "KEY",
                converter = SigningKeyConverter.class,
                description = "token, config or authority.")
        private SigningKeyType key = SigningKeyType.TOKEN;

        @Override
        public Integer call() throws IOException {
            JsonNode row = client.call("POST", "/v1/signing-keys/" + key.text() + "/rotate", null);
            printer.print(
                    row,
                    () -> "Key " + row.path("newest").asInt()
                            + " is known now and signs in a few seconds; see 'fabric key" + " list'.\n");
            return 0;
        }
    }

    @Command(
            name = "retire",
            description = "Believe nothing any more that the old key of a rotation signed, at once. With --yes also if"
                    + " nodes that still have a certificate of the old authority are shut out.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric key retire token", "  fabric key retire authority --yes"})
    static final class RetireCommand extends ApiCommand {
        @Parameters(
                paramLabel = "KEY",
                converter = SigningKeyConverter.class,
                description = "token, config or authority.")
        private SigningKeyType key = SigningKeyType.TOKEN;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            JsonNode current = client.list("/v1/signing-keys")
                    .valueStream()
                    .filter(row -> row.path("key").asString().equals(key.text()))
                    .findFirst()
                    .orElseThrow();
            int oldest = current.path("oldest").asInt();
            int outdatedNodes = oldest < current.path("used").asInt()
                    ? current.path("behind").asInt(0)
                    : 0;
            if (outdatedNodes > 0 && !confirmation.isPreconfirmed()) {
                throw new IOException(
                        "nodes that are not known to have a certificate of the new authority, and would have"
                                + " to join again: " + outdatedNodes
                                + "; wait until 'fabric key list' shows 0 of them, or repeat this with --yes");
            }
            confirmation.require("Believe nothing any more that the old " + key.text() + " key signed?");
            JsonNode row = client.call(
                    "POST", "/v1/signing-keys/" + key.text() + "/retire", new ApiRequests.RetireKeyRequest(oldest));
            printer.print(row, () -> "Only key " + row.path("used").asInt() + " is believed.\n");
            return 0;
        }
    }

    private static String table(JsonNode keys) {
        Instant now = Instant.now();
        TextTable table = new TextTable("KEY", "STATE", "USED", "OLDEST", "NEWEST", "SINCE", "BEHIND");
        for (JsonNode key : keys) {
            table.row(
                    key.path("key").asString(),
                    key.path("state").asString(),
                    key.path("used").asInt(),
                    key.path("oldest").asInt(),
                    key.path("newest").asInt(),
                    key.path("newest").asInt() == 1
                            ? "-"
                            : TimeFormat.formatRelative(key.path("since").asString(), now),
                    key.path("behind").isInt() ? key.path("behind").asString() : "-");
        }
        return table.toString();
    }
}
