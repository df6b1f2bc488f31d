package io.wgfabric.javalin.cli;

import static io.wgfabric.javalin.cli.ClientOptions.encode;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.api.Operator.AccessLevel;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.OperatorCredential;
import io.wgfabric.core.wire.ApiRequests;
import io.wgfabric.core.wire.CreateOperatorResponse;
import io.wgfabric.manager.server.OperatorFile;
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

/** {@code fabric operator}: the operators of the fabric. */
@Command(
        name = "operator",
        description = "Make, list and revoke credentials of operators; sign in.",
        footerHeading = "%nExamples:%n",
        footer = "  fabric operator create alice --role operator --out alice.json")
@Subcommands({
    OperatorCommand.Create.class,
    OperatorCommand.ListOperators.class,
    OperatorCommand.Revoke.class,
    LoginCommand.class
})
final class OperatorCommand {

    /** Takes {@code viewer}, {@code operator} or {@code admin}. */
    static final class AccessParser implements ITypeConverter<AccessLevel> {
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
            description = "Make a credential. Its secret is made here and nowhere kept: the managers get a hash of it.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric operator create alice --role operator --out alice.json",
                "  fabric operator create dashboard --role viewer",
            })
    static final class Create extends Inquiry {
        @Parameters(paramLabel = "NAME", description = "Who it is for.")
        private String name = "";

        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE",
                converter = AccessParser.class,
                description = "viewer, operator or admin.")
        private AccessLevel access = AccessLevel.VIEWER;

        @Option(
                names = "--out",
                paramLabel = "FILE",
                description = "Where the operator's file goes, for its owner alone; printed if left out.")
        private @Nullable Path out;

        @Override
        public Integer call() throws IOException {
            if (out != null && Files.exists(out)) {
                throw new IOException(out + " exists already; name another file");
            }
            Made made = create(managers, name, access, out);
            CreateOperatorResponse created = made.operator();
            ObjectNode shown = JsonNodeFactory.instance.objectNode();
            shown.put("id", created.id().text()).put("name", created.name()).put("access", created.access());
            String what = "Operator " + created.name() + " (" + created.id() + ") has access " + created.access();
            if (out == null) {
                JsonNode contents = Json.mapper().valueToTree(made.file());
                shown.set("file", contents);
                printer.print(
                        shown,
                        () -> what + ".\nThis is the file for 'fabric context add'; it cannot be shown again:\n\n"
                                + Json.mapper().writeValueAsString(contents) + "\n");
            } else {
                shown.put("out", out.toString());
                printer.print(
                        shown,
                        () -> what + ".\nWho has " + out + " has that access, with: fabric context add NAME --file "
                                + out + "\n");
            }
            return 0;
        }
    }

    record Made(CreateOperatorResponse operator, OperatorFile file) {}

    /**
     * Makes an operator. If his file cannot be written he is revoked, so that no credential stays valid that nobody has.
     *
     * @param out null to write no file
     */
    static Made create(ClientOptions managers, String name, AccessLevel access, @Nullable Path out) throws IOException {
        OperatorCredential credential = OperatorCredential.generate();
        ApiRequests.CreateOperatorRequest body =
                new ApiRequests.CreateOperatorRequest(credential.id(), name, access.text(), credential.hash());
        CreateOperatorResponse created =
                Json.mapper().treeToValue(managers.call("POST", "/v1/operators", body), CreateOperatorResponse.class);
        OperatorFile file =
                new OperatorFile(created.cluster(), created.managers(), created.authority(), credential.reveal());
        try {
            if (out != null) {
                AtomicFiles.write(out, Json.mapper().writeValueAsBytes(file));
            }
        } catch (IOException e) {
            var unused = managers.call("DELETE", "/v1/operators/" + created.id(), null);
            throw e;
        }
        return new Made(created, file);
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List the operators.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric operator list")
    static final class ListOperators extends Inquiry {
        @Override
        public Integer call() throws IOException {
            JsonNode operators = managers.list("/v1/operators");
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
            description = "Make an operator's credential good for nothing, on every manager at once.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric operator revoke alice")
    static final class Revoke extends Inquiry {
        @Parameters(paramLabel = "NAME", description = "The operator's name or id.")
        private String name = "";

        @Mixin
        private Confirmation confirmation = new Confirmation();

        @Override
        public Integer call() throws IOException {
            confirmation.require("Revoke the credential of " + name + " for good?");
            JsonNode revoked = managers.call("DELETE", "/v1/operators/" + encode(name), null);
            printer.print(revoked, () -> "Operator " + name + " is revoked.\n");
            return 0;
        }
    }
}
