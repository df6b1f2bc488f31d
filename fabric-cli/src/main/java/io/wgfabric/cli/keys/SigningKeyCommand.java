package io.wgfabric.cli.keys;

import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.keys.SigningKeyInfo;
import io.wgfabric.cli.output.ConfirmationPrompt;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import java.io.IOException;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** Implements {@code fabric key}, which manages the cluster's signing keys. */
@Command(
        name = "key",
        description = "List and rotate the keys that sign join tokens, node configurations and certificates.",
        footer = {"  fabric key list", "  fabric key rotate token"})
@LazySubcommands({
    SigningKeyCommand.ListCommand.class,
    SigningKeyCommand.RotateCommand.class,
    SigningKeyCommand.RetireCommand.class
})
public final class SigningKeyCommand {

    /** Parses signing key names (token, netmap, ca) and lists them for shell completion. */
    static final class KeyNames implements ITypeConverter<SigningKeyType>, Iterable<String> {
        @Override
        public SigningKeyType convert(String text) {
            return Stream.of(SigningKeyType.values())
                    .filter(key -> key.text().equals(text))
                    .findFirst()
                    .orElseThrow(() -> new TypeConversionException("must be one of " + String.join(", ", this)));
        }

        @Override
        public Iterator<String> iterator() {
            return Stream.of(SigningKeyType.values()).map(SigningKeyType::text).iterator();
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List the signing keys and their rotation state.",
            footer = "  fabric key list")
    static final class ListCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            printer.print(client.api().keys().list(), SigningKeyCommand::table);
        }
    }

    @Command(
            name = "rotate",
            description = "Rotate a signing key. The old key is retired once nothing depends on it."
                    + " To rotate a node's WireGuard keys, use 'fabric node rotate'.",
            footer = {"  fabric key rotate token", "  fabric key rotate netmap", "  fabric key rotate ca"})
    static final class RotateCommand extends AbstractApiCommand {
        @Parameters(
                paramLabel = "KEY",
                converter = KeyNames.class,
                completionCandidates = KeyNames.class,
                description = "Key to rotate: token (signs join tokens), netmap (signs"
                        + " node configurations) or ca (signs certificates).")
        private SigningKeyType key = SigningKeyType.TOKEN;

        @Override
        protected void run() throws IOException {
            printer.print(
                    client.api().keys().rotate(key.text()),
                    row -> "Published signing key " + row.newest()
                            + "; it becomes active in a few seconds. See 'fabric key list'.\n");
        }
    }

    @Command(
            name = "retire",
            description = "Finish a key rotation: stop trusting the old signing key. Nodes that still use a certificate"
                    + " from a retired CA must rejoin; confirm this with --yes.",
            footer = {"  fabric key retire token", "  fabric key retire ca --yes"})
    static final class RetireCommand extends AbstractApiCommand {
        @Parameters(
                paramLabel = "KEY",
                converter = KeyNames.class,
                completionCandidates = KeyNames.class,
                description = "Key to retire: token (signs join tokens), netmap (signs"
                        + " node configurations) or ca (signs certificates).")
        private SigningKeyType key = SigningKeyType.TOKEN;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        protected void run() throws IOException {
            SigningKeyInfo current = client.api().keys().list().stream()
                    .filter(row -> row.key().equals(key.text()))
                    .findFirst()
                    .orElseThrow();
            int outdatedNodes =
                    current.oldest() < current.active() ? Objects.requireNonNullElse(current.outdatedNodes(), 0) : 0;
            if (outdatedNodes > 0 && !confirmation.isPreconfirmed()) {
                throw new IOException("retiring the old CA may lock out " + outdatedNodes
                        + " node(s); wait until they renew their certificates, or rerun with --yes");
            }
            confirmation.require("Stop trusting everything signed by the old " + key.text() + " key?");
            printer.print(
                    client.api().keys().retire(key.text(), current.oldest()),
                    row -> "Retired the old " + key.text() + " key. Only the new key (version " + row.active()
                            + ") is trusted now.\n");
        }
    }

    private static String table(List<SigningKeyInfo> keys) {
        Instant now = Instant.now();
        TextTable table = new TextTable("KEY", "STATE", "ACTIVE", "OLDEST", "NEWEST", "SINCE", "OUTDATED NODES");
        for (SigningKeyInfo key : keys) {
            String since = key.newest() == 1 ? "-" : TimeFormat.formatRelative(key.since(), now);
            table.row(
                    key.key(),
                    key.state(),
                    key.active(),
                    key.oldest(),
                    key.newest(),
                    since,
                    TableCellFormatter.text(key.outdatedNodes()));
        }
        return table.toString();
    }
}
