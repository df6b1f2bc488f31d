package io.wgfabric.cli.admin;

import io.wgfabric.cli.output.TableCells;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.Subcommands;
import java.io.IOException;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric time}, which manages the cluster time that governs token and quarantine expiry. */
@Command(
        name = "time",
        description = "Show the cluster time, or correct it after a clock error.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric time show", "  fabric time set"})
@Subcommands({TimeCommand.ShowCommand.class, TimeCommand.SetCommand.class})
public final class TimeCommand {

    @Command(
            name = "show",
            description = "Show the cluster time and the time that the managers' clocks agree on.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric time show -o json")
    static final class ShowCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode status = client.call("GET", "/v1/status", null);
            JsonNode time = status.path("time");
            printer.print(
                    time,
                    () -> "Cluster   " + TableCells.text(time, "state") + '\n' + "Managers  "
                            + TableCells.text(time, "agreed") + '\n' + "Offset    "
                            + TableCells.text(time, "offsetMillis") + " ms on "
                            + TableCells.text(status.path("manager"), "name") + '\n'
                            + (time.has("trouble") ? "Problem   " + TableCells.text(time, "trouble") + '\n' : ""));
            return 0;
        }
    }

    @Command(
            name = "set",
            description = {
                "Reset the cluster time to the time that the managers' clocks agree on.",
                "Tokens, quarantines and other periods that a wrong clock dated in the"
                        + " future start now and keep their duration. Requires the admin role."
            },
            footerHeading = "%nExamples:%n",
            footer = "  fabric time set")
    static final class SetCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode response = client.call("POST", "/v1/time", null);
            printer.print(response, () -> format(response));
            return 0;
        }

        private static String format(JsonNode response) {
            StringBuilder out = new StringBuilder("Changed the cluster time from " + TableCells.text(response, "before")
                    + " to " + TableCells.text(response, "now") + '\n');
            for (JsonNode name : response.path("letIn")) {
                out.append("The quarantine of ")
                        .append(name.asString())
                        .append(" ended too early. To reinstate it, run: fabric node quarantine ")
                        .append(name.asString())
                        .append('\n');
            }
            return out.toString();
        }
    }
}
