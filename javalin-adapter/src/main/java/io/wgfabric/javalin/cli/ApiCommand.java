package io.wgfabric.javalin.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** Base class of the commands that call the manager API and print the response. */
abstract class ApiCommand implements Callable<Integer> {
    @Mixin
    final ClientOptions client = new ClientOptions();

    @Mixin
    final OutputPrinter printer = new OutputPrinter();
}
