package io.wgfabric.cli.support;

import io.wgfabric.cli.output.OutputPrinter;
import java.io.IOException;
import java.util.concurrent.Callable;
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
}
