package io.wgfabric.javalin.cli;

import io.wgfabric.api.Revision;
import io.wgfabric.manager.server.QuorumRecovery;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Implements {@code fabric server recover}, which restarts a cluster from one manager after quorum is lost. */
@Command(
        name = "recover",
        description =
                "Go on with this manager alone, when a majority of the managers is lost for good. It keeps all that it"
                        + " has; the others are dropped and can only join anew. Do it on one manager, the one with the"
                        + " highest revision.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric server recover                                 say what would be done",
            "  fabric server recover --yes --reason \"two disks died\"",
        })
final class RecoverCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "The data folder of the manager (env FABRIC_DATA, else /var/lib/fabric).")
    private @Nullable Path dataDir;

    @Option(
            names = "--reason",
            paramLabel = "REASON",
            defaultValue = "a majority of the managers is lost",
            description = "Why, for the audit chain.")
    private String reason = "";

    @Option(names = "--yes", description = "Do it; without this nothing is changed.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        if (spec == null) {
            throw new IllegalStateException("picocli fills this in");
        }
        PrintWriter out = spec.commandLine().getOut();
        Path directory = ClientOptions.resolveDataDir(dataDir);
        try (QuorumRecovery recovery = QuorumRecovery.open(
                directory, ServerCommand.environment(spec.commandLine().getErr()))) {
            QuorumRecovery.RecoveryPlan plan = recovery.plan();
            printPlan(plan, out);
            if (!yes) {
                out.println();
                out.println("Nothing was changed. If those are lost for good, repeat this with --yes.");
                out.flush();
                return 0;
            }
            out.flush();
            Revision revision = recovery.execute(currentUser(), reason);
            out.println();
            out.println("Done: epoch " + plan.epoch() + " begins at revision " + revision + " with manager "
                    + plan.survivor() + " alone. Start it, and let it grow again:");
            out.println();
            out.println("    fabric server run --data " + directory);
            out.println("    fabric token create --role manager --data " + directory);
            out.flush();
            return 0;
        }
    }

    private static void printPlan(QuorumRecovery.RecoveryPlan plan, PrintWriter out) {
        out.println("Cluster " + plan.cluster() + " goes on in epoch " + plan.epoch() + " with manager "
                + plan.survivor() + " (" + plan.node() + ") alone, from revision " + plan.revision() + ".");
        out.println(
                plan.dropped().isEmpty()
                        ? "No other manager is dropped."
                        : "Dropped, for good: " + String.join(", ", plan.dropped()) + ".");
        if (!plan.wasVoter()) {
            out.println("This manager had no vote: it may lack much that was decided. Look for a better one first.");
        }
        if (plan.inProgress()) {
            out.println("This recovery was begun before and not finished.");
        }
    }

    /** Returns the OS user name to record in the audit log. */
    static String currentUser() {
        String name = System.getProperty("user.name", "");
        String nonBlank = name.isBlank() ? "unknown" : name;
        return nonBlank.length() <= 64 ? nonBlank : nonBlank.substring(0, 64);
    }
}
