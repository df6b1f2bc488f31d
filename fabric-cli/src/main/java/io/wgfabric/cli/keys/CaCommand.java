package io.wgfabric.cli.keys;

import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;

/** Implements {@code fabric ca}, which exports the cluster's CA certificates. */
@Command(
        name = "ca",
        description = "Export the cluster's certificate authority (CA).",
        footer = "  fabric ca export > ca.pem")
@LazySubcommands(CaCommand.ExportCommand.class)
public final class CaCommand {
    @Command(
            name = "export",
            description = "Print the CA certificate as PEM, so that curl and Prometheus can verify"
                    + " the managers. Export it again after 'fabric key rotate ca'.",
            footer = "  fabric ca export > ca.pem")
    static final class ExportCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            String pem = client.api().keys().caCertificates();
            printer.printValue(Map.of("pem", pem), () -> pem);
        }
    }
}
