package io.wgfabric.cli.admin;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.Subcommands;
import io.wgfabric.core.wire.ApiResponses.SetTimeResponse;
import io.wgfabric.core.wire.ClusterTimeInfo;
import io.wgfabric.core.wire.StatusResponse;
import io.wgfabric.manager.client.Response;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Implements {@code fabric time}, which manages the cluster-wide clock used to expire tokens and quarantines. */
@Command(
        name = "time",
        description = "Show the cluster time, or correct it after a clock error.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric time show", "  fabric time set"})
@Subcommands({ClusterTimeCommand.ShowCommand.class, ClusterTimeCommand.SetCommand.class})
public final class ClusterTimeCommand {

    @Command(
            name = "show",
            description = "Show the cluster time and the time that the managers' clocks agree on.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric time show -o json")
    static final class ShowCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            Response<StatusResponse> response = client.api().getStatus();
            StatusResponse status = response.value();
            ClusterTimeInfo time = status.time();
            if (time == null) {
                throw new IOException(
                        "manager " + status.manager().name() + " does not report the cluster time; upgrade it");
            }
            printer.print(
                    response.json().path("time"),
                    () -> "Cluster   " + time.state() + "\nManagers  " + TableCellFormatter.text(time.agreed())
                            + "\nOffset    "
                            + TableCellFormatter.text(time.offsetMillis()) + " ms on "
                            + status.manager().name() + '\n'
                            + (time.trouble() == null ? "" : "Problem   " + time.trouble() + '\n'));
            return 0;
        }
    }

    @Command(
            name = "set",
            description = {
                "Reset the cluster time to the time that the managers' clocks agree on.",
                "If a wrong clock dated a token, quarantine or other period in the future, that"
                        + " period starts now and keeps its duration. Requires the admin role."
            },
            footerHeading = "%nExamples:%n",
            footer = "  fabric time set")
    static final class SetCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            printer.print(client.api().resetTime(), SetCommand::format);
            return 0;
        }

        private static String format(SetTimeResponse response) {
            StringBuilder out = new StringBuilder(
                    "Changed the cluster time from " + response.before() + " to " + response.now() + '\n');
            for (NodeName name : response.letIn()) {
                out.append("The quarantine of ")
                        .append(name)
                        .append(" ended too early. To reinstate it, run: fabric node quarantine ")
                        .append(name)
                        .append('\n');
            }
            return out.toString();
        }
    }
}
