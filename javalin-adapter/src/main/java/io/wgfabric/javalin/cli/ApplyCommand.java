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

/** {@code fabric apply} brings the cluster to what a file says. */
@Command(
        name = "apply",
        description = "Bring the cluster to what a file says, after a plan. What is so already is not done again.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric apply fabric.yaml --plan           show it, and change nothing",
            "  fabric apply fabric.yaml --secrets new    new tokens and credentials go there",
        })
final class ApplyCommand extends Inquiry {
    @Parameters(paramLabel = "FILE", description = "YAML or JSON, as 'fabric export' writes it; see docs/APPLY.md.")
    private Path file = Path.of("");

    @Option(names = "--plan", description = "Show what would be done, and change nothing.")
    private boolean onlyPlan;

    @Option(
            names = "--secrets",
            paramLabel = "DIR",
            description = "The folder for new tokens and operators' files, so that no log has them.")
    private @Nullable Path secrets;

    @Mixin
    private Confirmation confirmation = new Confirmation();

    /**
     * The output for programs.
     *
     * @param files the secrets that were written
     */
    private record Result(boolean changed, List<String> steps, List<String> notes, List<String> files) {}

    @Override
    public Integer call() throws IOException {
        ClusterFile wanted = ClusterFile.read(file);
        ApplyPlan plan = new ApplyPlan(new LiveCluster(managers), wanted);
        List<ApplyPlan.Step> steps = plan.steps();
        List<String> lines = steps.stream().map(ApplyPlan.Step::text).toList();
        if (printer.isTable()) {
            lines.forEach(printer.out()::println);
            plan.notes().forEach(note -> printer.out().println("! " + note));
            printer.out().flush();
        }
        requirePassingPolicy(steps);
        boolean changes = !onlyPlan && !steps.isEmpty();
        List<String> files = new ArrayList<>();
        if (changes) {
            requireAdminWhoStays(wanted);
            requireRoomForSecrets(steps);
            confirmation.require("Make " + count(steps) + "?");
            for (int done = 0; done < steps.size(); done++) {
                try {
                    carryOut(steps.get(done)).ifPresent(written -> files.add(written.toString()));
                } catch (ControlException | IOException e) {
                    throw new IOException(
                            "'" + lines.get(done) + "' failed after " + done + " of " + count(steps) + ": "
                                    + e.getMessage() + "; mend that, and apply the file again",
                            e);
                }
            }
        }
        printer.printValue(
                new Result(changes, lines, plan.notes(), files),
                () -> steps.isEmpty()
                        ? "Nothing is to be changed.\n"
                        : count(steps) + (changes ? " made." : " planned; nothing was changed.")
                                + (files.isEmpty() ? "" : " New secrets: " + String.join(", ", files)) + "\n");
        return 0;
    }

    private static String count(List<ApplyPlan.Step> steps) {
        return steps.size() + (steps.size() == 1 ? " change" : " changes");
    }

    /** Tests the new policy before anything changes, unless new tags come first and may decide its tests. */
    private void requirePassingPolicy(List<ApplyPlan.Step> steps) throws IOException {
        for (ApplyPlan.Step step : steps) {
            if (!(step instanceof ApplyPlan.Request request) || request.path().endsWith("/tags")) {
                return;
            }
            if (request.path().equals("/v1/policy") && request.body() != null) {
                JsonNode failures =
                        managers.call("POST", "/v1/policy/test", request.body()).path("failures");
                if (!failures.isEmpty()) {
                    throw new IOException("nothing was changed, since the policy's " + Cells.joined(failures));
                }
            }
        }
    }

    /** An operator without the rights, or one who revokes himself, would stop half of the way. */
    private void requireAdminWhoStays(ClusterFile wanted) throws IOException {
        JsonNode self = managers.call("GET", "/v1/sign-in", null).path("session");
        String admin = Operator.AccessLevel.ADMIN.text();
        if (!self.path("access").asString("").equals(admin)) {
            throw new IOException("only an admin applies a file; name an admin's file with --context");
        }
        String name = self.path("name").asString();
        if (self.has("operator")
                && wanted.operators() != null
                && !admin.equals(wanted.operators().get(name))) {
            throw new IOException("this would revoke " + name
                    + ", who applies it; keep him as an admin, or let another one apply it");
        }
    }

    private void requireRoomForSecrets(List<ApplyPlan.Step> steps) throws IOException {
        if (steps.stream().allMatch(ApplyPlan.Request.class::isInstance)) {
            return;
        }
        if (secrets == null) {
            throw new IllegalArgumentException(
                    "this makes tokens or credentials; say where they go with --secrets DIR");
        }
        for (ApplyPlan.Step step : steps) {
            if (step instanceof ApplyPlan.MakeOperator make && Files.exists(fileOf(make))) {
                throw new IOException(fileOf(make) + " exists already; move it, or name another folder");
            }
        }
        if (!Files.isDirectory(secrets)) {
            AtomicFiles.createDirectory(secrets);
        }
    }

    private Path fileOf(ApplyPlan.MakeOperator make) {
        return Objects.requireNonNull(secrets).resolve(ClientOptions.encode(make.name()) + ".json");
    }

    /** Returns the file with the secret that the step has made, if it made one. */
    private Optional<Path> carryOut(ApplyPlan.Step step) throws IOException {
        if (step instanceof ApplyPlan.MakeOperator make) {
            var unused = OperatorCommand.create(managers, make.name(), make.access(), fileOf(make));
            return Optional.of(fileOf(make));
        }
        if (step instanceof ApplyPlan.MakeToken make) {
            return Optional.of(createToken(make.wish()));
        }
        ApplyPlan.Request request = (ApplyPlan.Request) step;
        var unused = managers.call(request.method(), request.path(), request.body());
        return Optional.empty();
    }

    /** A token that cannot be stored is revoked: the next plan would take it for one that somebody has. */
    private Path createToken(CreateTokenRequest wish) throws IOException {
        JsonNode created = managers.call("POST", "/v1/tokens", wish);
        TokenId id = new TokenId(created.path("id").asString());
        Path out = Objects.requireNonNull(secrets).resolve(id + ".token");
        try {
            AtomicFiles.write(out, (created.path("token").asString() + "\n").getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            var unused = managers.call("DELETE", "/v1/tokens/" + id, null);
            throw e;
        }
        return out;
    }

    @Command(
            name = "export",
            description = "Print the cluster as a file for 'fabric apply'. It has no secret in it.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric export > fabric.yaml")
    static final class Export extends Inquiry {
        @Override
        public Integer call() throws IOException {
            JsonNode cluster = ClusterFile.tree(new LiveCluster(managers).export());
            printer.print(cluster, () -> Yaml.of(cluster));
            return 0;
        }
    }
}
