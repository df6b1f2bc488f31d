package io.wgfabric.cli;

import static io.wgfabric.cli.ServerCommand.environment;
import static java.util.Objects.requireNonNull;

import io.wgfabric.api.common.Revision;
import io.wgfabric.cli.output.OutageFormatter;
import io.wgfabric.cli.support.ApiClientOptions;
import io.wgfabric.cli.support.PassphraseOptions;
import io.wgfabric.manager.internal.recovery.QuorumRecovery;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Implements {@code fabric server recover}, which restarts a cluster from one manager after quorum is lost. */
@Command(
        name = "recover",
        description = "Recover from permanent loss of quorum by making this manager the only one."
                + " It keeps its state; the other managers are removed and must join as new"
                + " ones. Run this only on the manager with the greatest log position, which the plan shows.",
        footer = {
            "  fabric server recover                                 show the plan",
            "  fabric server recover --yes --reason \"two disks failed\"",
        })
final class RecoverQuorumCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Data directory of the manager (env FABRIC_DATA). Default: /var/lib/fabric.")
    private @Nullable Path dataDir;

    @Option(
            names = "--reason",
            paramLabel = "REASON",
            defaultValue = "a majority of the managers is lost",
            description = "Reason to record in the audit log. Default: \"${DEFAULT-VALUE}\".")
    private String reason = "";

    @Option(names = "--yes", description = "Perform the recovery. Default: only show the plan.")
    private boolean yes;

    @Mixin
    private PassphraseOptions passphrase = new PassphraseOptions();

    @Override
    public Integer call() throws IOException {
        CommandLine commandLine = requireNonNull(spec).commandLine();
        PrintWriter out = commandLine.getOut();
        Path directory = ApiClientOptions.resolveDataDir(dataDir);
        try (QuorumRecovery recovery =
                QuorumRecovery.open(directory, environment(commandLine.getErr()).withPassphrase(passphrase))) {
            QuorumRecovery.RecoveryPlan plan = recovery.plan();
            printPlan(plan, out);
            if (!yes) {
                out.println();
                out.println("Nothing was changed. If the other managers are permanently lost, rerun with --yes.");
                out.flush();
                return 0;
            }
            out.flush();
            Revision revision = recovery.execute(currentUser(), reason);
            printNextSteps(out, "Recovery", plan.epoch(), revision, plan.survivor(), directory);
            out.flush();
            return 0;
        }
    }

    /** Prints instructions for starting the manager after a quorum recovery or a restore. */
    static void printNextSteps(
            PrintWriter out, String operation, long epoch, Revision revision, Object manager, Path dataDir) {
        out.println();
        out.println(operation + " complete at revision " + revision + " of epoch " + epoch + ". Start " + manager
                + ", add more managers, and take a new backup:");
        out.println();
        out.println("    fabric server run --data " + dataDir);
        out.println("    fabric token create --role manager --data " + dataDir);
    }

    private static void printPlan(QuorumRecovery.RecoveryPlan plan, PrintWriter out) {
        out.println("Cluster " + plan.cluster() + " will continue from revision " + plan.revision() + " with "
                + plan.survivor() + " as the only manager.");
        var position = plan.position();
        out.println("Log position: " + position.generation() + "." + position.term() + "." + position.index()
                + " (if several managers survive, recover the one with the greatest, compared like a version number).");
        if (plan.isOldCopy()) {
            out.println("This data directory is an old copy: another manager has changes "
                    + "that it lacks. Recover on that one if you can.");
        }
        out.println(
                plan.dropped().isEmpty()
                        ? "The cluster has no other managers to remove."
                        : "Managers to be permanently removed: " + String.join(", ", plan.dropped()) + ".");
        OutageFormatter.lines("Until new managers join under their names,", plan.outages())
                .forEach(out::println);
        if (!plan.wasVoter()) {
            out.println("This manager was not a voter and may be missing many committed"
                    + " changes. Check for a more up-to-date manager first.");
        }
        if (plan.inProgress()) {
            out.println("A previous recovery was started but did not finish.");
        }
    }

    static String currentUser() {
        String name = System.getProperty("user.name", "");
        String nonBlank = name.isBlank() ? "unknown" : name;
        return nonBlank.length() <= 64 ? nonBlank : nonBlank.substring(0, 64);
    }
}
