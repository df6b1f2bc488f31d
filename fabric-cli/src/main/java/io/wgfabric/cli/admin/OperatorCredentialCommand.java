package io.wgfabric.cli.admin;

import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.cli.output.ConfirmationPrompt;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import io.wgfabric.manager.internal.client.CreatedOperatorCredential;
import io.wgfabric.manager.internal.client.RestFabricClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Implements {@code fabric operator}, which manages API credentials. */
@Command(
        name = "operator",
        description = "Create, list and revoke API credentials for operators, or sign in.",
        footer = "  fabric operator create alice --role operator --out alice.json")
@LazySubcommands({
    OperatorCredentialCommand.CreateCommand.class,
    OperatorCredentialCommand.ListCommand.class,
    OperatorCredentialCommand.RevokeCommand.class,
    LoginCommand.class
})
public final class OperatorCredentialCommand {

    static final class RoleConverter implements ITypeConverter<OperatorRole> {
        @Override
        public OperatorRole convert(String text) {
            try {
                return OperatorRole.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(
            name = "create",
            description =
                    "Create an operator credential. The secret is generated locally; the managers store only its hash.",
            footer = {
                "  fabric operator create alice --role operator --out alice.json",
                "  fabric operator create dashboard --role viewer",
            })
    static final class CreateCommand extends AbstractApiCommand {
        @Parameters(
                paramLabel = "NAME",
                description = "Name of the person or program that will use the credential, e.g. alice or dashboard.")
        private String name = "";

        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE",
                converter = RoleConverter.class,
                description = "Role: viewer, operator or admin.")
        private OperatorRole role = OperatorRole.VIEWER;

        @Option(
                names = "--out",
                paramLabel = "FILE",
                description = "Write the credential to FILE, readable only by its owner. Default: standard output.")
        private @Nullable Path outputFile;

        @Override
        protected void run() throws IOException {
            if (outputFile != null && Files.exists(outputFile)) {
                throw new IOException(outputFile + " already exists; choose another file");
            }
            CreatedOperatorCredential created = create(client.api(), name, role, outputFile);
            ObjectNode output = JsonNodeFactory.instance.objectNode();
            output.put("id", created.id().text()).put("name", created.name()).put("role", created.role());
            String instructions;
            if (outputFile == null) {
                output.set("file", Json.mapper().readTree(created.file()));
                instructions = "Save this credential file for 'fabric context add'; it cannot be shown again:\n\n"
                        + created.file();
            } else {
                output.put("out", outputFile.toString());
                instructions =
                        "Keep " + outputFile + " secret. To use it, run: fabric context add NAME --file " + outputFile;
            }
            String summary =
                    "Created operator " + created.name() + " (" + created.id() + ") with role " + created.role();
            printer.print(output, () -> summary + ".\n" + instructions + "\n");
        }
    }

    /**
     * Creates an operator credential. Writes it to {@code outputFile} unless that is null. Revokes the operator if the
     * write fails.
     */
    static CreatedOperatorCredential create(
            RestFabricClient client, String name, OperatorRole role, @Nullable Path outputFile) throws IOException {
        CreatedOperatorCredential created = client.createOperator(name, role).value();
        try {
            if (outputFile != null) {
                AtomicFiles.write(outputFile, created.file().getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            client.revokeOperator(created.id().text());
            throw e;
        }
        return created;
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List operator credentials and their roles.",
            footer = "  fabric operator list")
    static final class ListCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            printer.print(client.api().listOperators(), operators -> {
                TextTable table = new TextTable("ID", "NAME", "ROLE");
                operators.forEach(operator -> table.row(operator.id(), operator.name(), operator.role()));
                return table.toString();
            });
        }
    }

    @Command(
            name = "revoke",
            description = "Revoke an operator credential. Takes effect immediately on all managers.",
            footer = "  fabric operator revoke alice")
    static final class RevokeCommand extends AbstractApiCommand {
        @Parameters(paramLabel = "NAME", description = "Name or ID of the operator credential to revoke.")
        private String name = "";

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        protected void run() throws IOException {
            confirmation.require("Permanently revoke the credential of " + name + "?");
            printer.print(client.api().revokeOperator(name).json(), () -> "Revoked operator " + name + ".\n");
        }
    }
}
