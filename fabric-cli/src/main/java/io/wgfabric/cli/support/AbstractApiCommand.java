package io.wgfabric.cli.support;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.nodes.NodeApi.Outage;
import io.wgfabric.cli.output.OutageFormatter;
import io.wgfabric.cli.output.OutputPrinter;
import io.wgfabric.manager.internal.nodes.OutageDetector;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;

/** Base class of the commands that call the manager API and print the response. */
public abstract class AbstractApiCommand implements Callable<Integer> {
    @Mixin
    public final ApiClientOptions client = new ApiClientOptions();

    @Mixin
    public final OutputPrinter printer = new OutputPrinter();

    protected int exitStatus;

    protected abstract void run() throws IOException;

    @Override
    public final Integer call() throws IOException {
        run();
        return exitStatus;
    }

    /** Prints what others have lost with nodes that were cut off. That rules no longer match them is intended. */
    protected final void warnAboutIsolation(Fabric api, String change, List<String> nodes) {
        List<Outage> outages = tryRead(
                        "the effect of the " + change, () -> api.nodes().outages(nodes.toArray(String[]::new)))
                .orElse(List.of())
                .stream()
                .filter(outage -> !outage.feature().equals(OutageDetector.POLICY))
                .toList();
        OutageFormatter.lines("Warning: after this " + change + ",", outages).forEach(printer::progress);
    }

    /** Reads something that only informs the user. A failure is a warning, so that it cannot prevent a revocation. */
    protected final <T> Optional<T> tryRead(String subject, Supplier<T> read) {
        try {
            return Optional.of(read.get());
        } catch (FabricException e) {
            printer.progress("Warning: " + subject + " is unavailable: " + e.getMessage());
            return Optional.empty();
        }
    }
}
