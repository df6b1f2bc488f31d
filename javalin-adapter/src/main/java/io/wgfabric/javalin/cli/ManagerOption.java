package io.wgfabric.javalin.cli;

import io.wgfabric.manager.server.HostPort;
import io.wgfabric.manager.server.ServerSettings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that says where managers are now, whatever a token or a folder says. */
final class ManagerOption {
    @Option(
            names = "--manager",
            paramLabel = "HOST[:PORT]",
            split = ",",
            defaultValue = "${env:FABRIC_MANAGER}",
            description = "Where a manager's REST interface is now, whatever else is known here; may be repeated (env"
                    + " FABRIC_MANAGER, with commas between several). It must prove to be of the cluster all the same.")
    private @Nullable List<String> managers;

    @SuppressWarnings("StringSplitter") // as picocli splits: a comma at the end names nobody
    void read(PlainLine line) {
        managers = line.take("--manager", "FABRIC_MANAGER")
                .map(text -> List.of(text.split(",")))
                .orElse(null);
    }

    List<HostPort> places() {
        return managers == null
                ? List.of()
                : managers.stream()
                        .map(text -> HostPort.parse(text, ServerSettings.DEFAULT_PORT))
                        .toList();
    }

    /** Returns the places as texts {@code HOST:PORT}. */
    List<String> texts() {
        return places().stream().map(HostPort::toString).toList();
    }
}
