package io.wgfabric.cli.cluster;

import io.wgfabric.api.cluster.ClusterApi.TimeCorrection;
import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.api.cluster.ClusterStatus.ClusterTimeInfo;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.cli.output.ResponseJson;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import java.io.IOException;
import picocli.CommandLine.Command;

/** The CLI command that shows or corrects the cluster-wide clock. Tokens and quarantines expire by that clock. */
@Command(
        name = "time",
        description =
                "Show or correct the cluster's clock, which decides when join tokens and other time limits expire.",
        footer = {"  fabric time show", "  fabric time set"})
@LazySubcommands({ClusterTimeCommand.ShowCommand.class, ClusterTimeCommand.SetCommand.class})
public final class ClusterTimeCommand {

    @Command(
            name = "show",
            description = "Compare the cluster's internal clock with the managers' system clocks.",
            footer = "  fabric time show -o json")
    static final class ShowCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            ClusterStatus status = client.api().cluster().status();
            ClusterTimeInfo time = status.time();

            String text = "Cluster   " + time.stateTime() + "\nManagers  " + TableCellFormatter.text(time.clusterTime())
                    + "\nOffset    " + TableCellFormatter.text(time.offsetMillis()) + " ms on "
                    + status.manager().name() + '\n'
                    + (time.warning() == null ? "" : "Problem   " + time.warning() + '\n');
            printer.print(ResponseJson.of(status).path("time"), () -> text);
        }
    }

    @Command(
            name = "set",
            description = {
                "Reset the cluster's internal clock to match the managers' system clocks.",
                "Join tokens and node quarantines that are dated in the future"
                        + " take effect immediately. Requires the admin role."
            },
            footer = "  fabric time set")
    static final class SetCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            printer.print(client.api().cluster().resetTime(), SetCommand::format);
        }

        private static String format(TimeCorrection response) {
            StringBuilder out = new StringBuilder(
                    "Changed the cluster time from " + response.before() + " to " + response.now() + '\n');
            for (NodeName name : response.releasedEarly()) {
                out.append("The quarantine of " + name
                        + " ended too early. To reinstate it, run: fabric node quarantine " + name + "\n");
            }
            return out.toString();
        }
    }
}
