package io.wgfabric.cli.support;

import io.wgfabric.api.FabricException;
import io.wgfabric.cli.output.OutputPrinter;
import java.io.IOException;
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
