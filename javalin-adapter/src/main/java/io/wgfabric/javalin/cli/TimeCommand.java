package io.wgfabric.javalin.cli;

import java.io.IOException;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** {@code fabric time}: the cluster's time, by which tokens and quarantines end. */
@Command(
        name = "time",
        description = "Show the cluster's time, and set it right after a clock was wrong.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric time show", "  fabric time set"})
@Subcommands({TimeCommand.Show.class, TimeCommand.Change.class})
final class TimeCommand {

    @Command(
            name = "show",
            description = "Show the cluster's time, and what the managers' clocks agree on.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric time show -o json")
    static final class Show extends Inquiry {
        @Override
        public Integer call() throws IOException {
            JsonNode status = managers.call("GET", "/v1/status", null);
            JsonNode time = status.path("time");
            printer.print(
                    time,
                    () -> "Cluster   " + Cells.text(time, "state") + '\n'
                            + "Managers  " + Cells.text(time, "agreed") + '\n'
                            + "Offset    " + Cells.text(time, "offsetMillis") + " ms, of "
                            + Cells.text(status.path("manager"), "name") + '\n'
                            + (time.has("trouble") ? "Trouble   " + Cells.text(time, "trouble") + '\n' : ""));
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
    static final class Change extends Inquiry {
        @Override
        public Integer call() throws IOException {
            JsonNode set = managers.call("POST", "/v1/time", null);
            printer.print(set, () -> text(set));
            return 0;
        }

        private static String text(JsonNode set) {
            StringBuilder out = new StringBuilder(
                    "the cluster's time was " + Cells.text(set, "before") + " and is " + Cells.text(set, "now") + '\n');
            for (JsonNode name : set.path("letIn")) {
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
