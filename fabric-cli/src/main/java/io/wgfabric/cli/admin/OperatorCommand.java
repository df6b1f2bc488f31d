package io.wgfabric.cli.admin;

import static io.wgfabric.cli.support.ClientOptions.encode;

import io.wgfabric.api.security.Operator.AccessLevel;
import io.wgfabric.cli.output.ConfirmationPrompt;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.ClientOptions;
import io.wgfabric.cli.support.Subcommands;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.OperatorCredential;
import io.wgfabric.core.storage.AtomicFiles;
import io.wgfabric.core.wire.ApiRequests;
import io.wgfabric.core.wire.CreateOperatorResponse;
import io.wgfabric.manager.storage.OperatorFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Implements {@code fabric operator}, which manages API credentials. */
@Command(
        name = "operator",
        description = "Create, list and revoke operator credentials, or sign in.",
        footerHeading = "%nExamples:%n",
        footer = "  fabric operator create alice --role operator --out alice.json")
@Subcommands({
    OperatorCommand.CreateCommand.class,
    OperatorCommand.ListCommand.class,
    OperatorCommand.RevokeCommand.class,
    LoginCommand.class
})
public final class OperatorCommand {

    static final class RoleConverter implements ITypeConverter<AccessLevel> {
        @Override
        public AccessLevel convert(String text) {
            try {
                return AccessLevel.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(
            name = "create",
            description =
                    "Create an operator credential. The secret is generated locally; the managers store only its hash.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric operator create alice --role operator --out alice.json",
                "  fabric operator create dashboard --role viewer",
            })
    static final class CreateCommand extends ApiCommand {
        @Parameters(paramLabel = "NAME", description = "Operator name, e.g. alice or dashboard.")
        private String name = "";

        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE",
                converter = RoleConverter.class,
                description = "Role: viewer, operator or admin.")
        private AccessLevel access = AccessLevel.VIEWER;

        @Option(
                names = "--out",
                paramLabel = "FILE",
                description = "Write the credential to FILE, readable only by its owner. Default: standard output.")
        private @Nullable Path outputFile;

        @Override
        public Integer call() throws IOException {
            if (outputFile != null && Files.exists(outputFile)) {
                throw new IOException(outputFile + " already exists; choose another file");
            }
            CreationResult result = create(client, name, access, outputFile);
            CreateOperatorResponse created = result.operator();
            ObjectNode output = JsonNodeFactory.instance.objectNode();
            output.put("id", created.id().text()).put("name", created.name()).put("access", created.access());
            String summary =
                    "Created operator " + created.name() + " (" + created.id() + ") with role " + created.access();
            if (outputFile == null) {
                JsonNode contents = Json.mapper().valueToTree(result.file());
                output.set("file", contents);
                printer.print(
                        output,
                        () -> summary
                                + ".\nSave this credential file for 'fabric context add'; it cannot be shown again:\n\n"
                                + Json.mapper().writeValueAsString(contents) + "\n");
            } else {
                output.put("out", outputFile.toString());
                printer.print(
                        output,
                        () -> summary + ".\nKeep " + outputFile
                                + " secret. To use it, run: fabric context add NAME --file " + outputFile + "\n");
            }
            return 0;
        }
    }

    record CreationResult(CreateOperatorResponse operator, OperatorFile file) {}

    /**
     * Creates an operator, and revokes it if its credential file cannot be written, so that no orphaned credential
     * stays valid.
     *
     * @param outputFile the file to write; null for none
     */
    static CreationResult create(ClientOptions client, String name, AccessLevel access, @Nullable Path outputFile)
            throws IOException {
        OperatorCredential credential = OperatorCredential.generate();
        ApiRequests.CreateOperatorRequest body =
                new ApiRequests.CreateOperatorRequest(credential.id(), name, access.text(), credential.hash());
        CreateOperatorResponse created =
                Json.mapper().treeToValue(client.call("POST", "/v1/operators", body), CreateOperatorResponse.class);
        OperatorFile file =
                new OperatorFile(created.cluster(), created.managers(), created.authority(), credential.reveal());
        try {
            if (outputFile != null) {
                AtomicFiles.write(outputFile, Json.mapper().writeValueAsBytes(file));
            }
        } catch (IOException e) {
            var unused = client.call("DELETE", "/v1/operators/" + created.id(), null);
            throw e;
        }
        return new CreationResult(created, file);
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List operators and their roles.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric operator list")
    static final class ListCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode operators = client.list("/v1/operators");
            printer.print(operators, () -> {
                TextTable table = new TextTable("ID", "NAME", "ROLE");
                for (JsonNode operator : operators) {
                    table.row(
                            operator.path("id").asString(),
                            operator.path("name").asString(),
                            operator.path("access").asString());
                }
                return table.toString();
            });
            return 0;
        }
    }

    @Command(
            name = "revoke",
            description = "Revoke an operator credential. Takes effect immediately on all managers.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric operator revoke alice")
    static final class RevokeCommand extends ApiCommand {
        @Parameters(paramLabel = "NAME", description = "Operator name or ID.")
        private String name = "";

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            confirmation.require("Permanently revoke the credential of " + name + "?");
            JsonNode response = client.call("DELETE", "/v1/operators/" + encode(name), null);
            printer.print(response, () -> "Revoked operator " + name + ".\n");
            return 0;
        }
    }
}
