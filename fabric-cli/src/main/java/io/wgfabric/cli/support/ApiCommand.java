package io.wgfabric.cli.support;

import io.wgfabric.cli.output.OutputPrinter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** Base class of the commands that call the manager API and print the response. */
public abstract class ApiCommand implements Callable<Integer> {
    @Mixin
    public final ApiClientOptions client = new ApiClientOptions();

    @Mixin
    public final OutputPrinter printer = new OutputPrinter();
}
