package io.wgfabric.javalin.cli;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.agent.ControlException;
import io.wgfabric.api.Operator;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.wire.CreateTokenRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric apply}, which makes the cluster match a configuration file. */
@Command(
        name = "apply",
        description = "Bring the cluster to what a file says, after a plan. What is so already is not done again.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric apply fabric.yaml --plan           show it, and change nothing",
            "  fabric apply fabric.yaml --secrets new    new tokens and credentials go there",
        })
final class ApplyCommand extends ApiCommand {
    @Parameters(paramLabel = "FILE", description = "YAML or JSON, as 'fabric export' writes it; see docs/APPLY.md.")
    private Path file = Path.of("");

    @Option(names = "--plan", description = "Show what would be done, and change nothing.")
    private boolean dryRun;

    @Option(
            names = "--secrets",
            paramLabel = "DIR",
            description = "The folder for new tokens and operators' files, so that no log has them.")
    private @Nullable Path secretsDir;

    @Mixin
    private ConfirmationPrompt confirmation = new ConfirmationPrompt();

    /**
     * The machine-readable output.
     *
     * @param files the secret files that were written
     */
    private record ApplyResult(boolean changed, List<String> steps, List<String> notes, List<String> files) {}

    @Override
    public Integer call() throws IOException {
        ClusterConfig desired = ClusterConfig.read(file);
        ApplyPlan plan = new ApplyPlan(new ClusterSnapshot(client), desired);
        List<ApplyPlan.Step> steps = plan.steps();
        List<String> lines = steps.stream().map(ApplyPlan.Step::text).toList();
        if (printer.isTable()) {
            lines.forEach(printer.out()::println);
            plan.notes().forEach(note -> printer.out().println("! " + note));
            printer.out().flush();
        }
        requirePassingPolicy(steps);
        boolean shouldApply = !dryRun && !steps.isEmpty();
        List<String> files = new ArrayList<>();
        if (shouldApply) {
            requireRetainedAdmin(desired);
            prepareSecretsDir(steps);
            confirmation.require("Make " + formatChangeCount(steps) + "?");
            for (int completed = 0; completed < steps.size(); completed++) {
                try {
                    execute(steps.get(completed)).ifPresent(secretFile -> files.add(secretFile.toString()));
                } catch (ControlException | IOException e) {
                    throw new IOException(
                            "'" + lines.get(completed) + "' failed after " + completed + " of "
                                    + formatChangeCount(steps) + ": " + e.getMessage()
                                    + "; mend that, and apply the file again",
                            e);
                }
            }
        }
        printer.printValue(
                new ApplyResult(shouldApply, lines, plan.notes(), files),
                () -> steps.isEmpty()
                        ? "Nothing is to be changed.\n"
                        : formatChangeCount(steps) + (shouldApply ? " made." : " planned; nothing was changed.")
                                + (files.isEmpty() ? "" : " New secrets: " + String.join(", ", files)) + "\n");
        return 0;
    }

    private static String formatChangeCount(List<ApplyPlan.Step> steps) {
        return steps.size() + (steps.size() == 1 ? " change" : " changes");
    }

    /** Runs the new policy's tests before any change, unless earlier tag changes could affect their results. */
    private void requirePassingPolicy(List<ApplyPlan.Step> steps) throws IOException {
        for (ApplyPlan.Step step : steps) {
            if (!(step instanceof ApplyPlan.RequestStep request)
                    || request.path().endsWith("/tags")) {
                return;
            }
            if (request.path().equals("/v1/policy") && request.body() != null) {
                JsonNode failures =
                        client.call("POST", "/v1/policy/test", request.body()).path("failures");
                if (!failures.isEmpty()) {
                    throw new IOException("nothing was changed, since the policy's " + TableCells.join(failures));
                }
            }
        }
    }

    /** Rejects a caller who is not an admin, or whom the file would revoke, because the apply would fail partway. */
    private void requireRetainedAdmin(ClusterConfig desired) throws IOException {
        JsonNode session = client.call("GET", "/v1/sign-in", null).path("session");
        String admin = Operator.AccessLevel.ADMIN.text();
        if (!session.path("access").asString("").equals(admin)) {
            throw new IOException("only an admin applies a file; name an admin's file with --context");
        }
        String name = session.path("name").asString();
        if (session.has("operator")
                && desired.operators() != null
                && !admin.equals(desired.operators().get(name))) {
            throw new IOException("this would revoke " + name
                    + ", who applies it; keep him as an admin, or let another one apply it");
        }
    }

    private void prepareSecretsDir(List<ApplyPlan.Step> steps) throws IOException {
        if (steps.stream().allMatch(ApplyPlan.RequestStep.class::isInstance)) {
            return;
        }
        if (secretsDir == null) {
            throw new IllegalArgumentException(
                    "this makes tokens or credentials; say where they go with --secrets DIR");
        }
        for (ApplyPlan.Step step : steps) {
            if (step instanceof ApplyPlan.CreateOperatorStep create && Files.exists(credentialFile(create))) {
                throw new IOException(credentialFile(create) + " exists already; move it, or name another folder");
            }
        }
        if (!Files.isDirectory(secretsDir)) {
            AtomicFiles.createDirectory(secretsDir);
        }
    }

    private Path credentialFile(ApplyPlan.CreateOperatorStep create) {
        return Objects.requireNonNull(secretsDir).resolve(ClientOptions.encode(create.name()) + ".json");
    }

    /** Executes a step and returns the secret file that it created, if any. */
    private Optional<Path> execute(ApplyPlan.Step step) throws IOException {
        if (step instanceof ApplyPlan.CreateOperatorStep create) {
            var unused = OperatorCommand.create(client, create.name(), create.access(), credentialFile(create));
            return Optional.of(credentialFile(create));
        }
        if (step instanceof ApplyPlan.CreateTokenStep create) {
            return Optional.of(createToken(create.request()));
        }
        ApplyPlan.RequestStep request = (ApplyPlan.RequestStep) step;
        var unused = client.call(request.method(), request.path(), request.body());
        return Optional.empty();
    }

    /**
     * Creates a token, and revokes it if it cannot be saved. Otherwise the next plan would treat the lost token as
     * available.
     */
    private Path createToken(CreateTokenRequest request) throws IOException {
        JsonNode created = client.call("POST", "/v1/tokens", request);
        TokenId id = new TokenId(created.path("id").asString());
        Path tokenFile = Objects.requireNonNull(secretsDir).resolve(id + ".token");
        try {
            AtomicFiles.write(tokenFile, (created.path("token").asString() + "\n").getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            var unused = client.call("DELETE", "/v1/tokens/" + id, null);
            throw e;
        }
        return tokenFile;
    }

    @Command(
            name = "export",
            description = "Print the cluster as a file for 'fabric apply'. It has no secret in it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric export > fabric.yaml")
    static final class ExportCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode cluster = ClusterConfig.toTree(new ClusterSnapshot(client).export());
            printer.print(cluster, () -> YamlCodec.format(cluster));
            return 0;
        }
    }
}
