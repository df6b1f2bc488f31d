package io.wgfabric.javalin.cli;

import java.io.IOException;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric time}, which manages the cluster time that governs token and quarantine expiry. */
@Command(
        name = "time",
        description = "Show the cluster's time, and set it right after a clock was wrong.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric time show", "  fabric time set"})
@Subcommands({TimeCommand.ShowCommand.class, TimeCommand.SetCommand.class})
final class TimeCommand {

    @Command(
            name = "show",
            description = "Show the cluster's time, and what the managers' clocks agree on.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric time show -o json")
    static final class ShowCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode status = client.call("GET", "/v1/status", null);
            JsonNode time = status.path("time");
            printer.print(
                    time,
                    () -> "Cluster   " + TableCells.text(time, "state") + '\n'
                            + "Managers  " + TableCells.text(time, "agreed") + '\n'
                            + "Offset    " + TableCells.text(time, "offsetMillis") + " ms, of "
                            + TableCells.text(status.path("manager"), "name") + '\n'
                            + (time.has("trouble") ? "Trouble   " + TableCells.text(time, "trouble") + '\n' : ""));
            return 0;
        }
    }

    @Command(
            name = "set",
            description = {
                "Set the cluster's time to what its managers' clocks agree on.",
                "What began later than that, by a clock that was wrong, begins now and lasts as long as it was to last."
                        + " For admins."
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
            StringBuilder out = new StringBuilder("the cluster's time was " + TableCells.text(response, "before")
                    + " and is " + TableCells.text(response, "now") + '\n');
            for (JsonNode name : response.path("letIn")) {
                out.append("the quarantine of ")
                        .append(name.asString())
                        .append(" had ended too early; if it should last: fabric node quarantine ")
                        .append(name.asString())
                        .append('\n');
            }
            return out.toString();
        }
    }
}
