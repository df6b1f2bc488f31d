package io.wgfabric.cli.support;

import io.wgfabric.manager.internal.storage.HostPort;
import io.wgfabric.manager.internal.storage.ServerSettings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --manager} option, which overrides the manager addresses in a join token or data directory. */
public final class ManagerAddressOption {
    @Option(
            names = "--manager",
            paramLabel = "HOST[:PORT]",
            split = ",",
            defaultValue = "${env:FABRIC_MANAGER}",
            description = "Comma-separated manager addresses to connect to, e.g. m1.example.net:7443."
                    + " Default: FABRIC_MANAGER, or the saved addresses.")
    private @Nullable List<String> managers;

    public List<HostPort> addresses() {
        return managers == null
                ? List.of()
                : managers.stream()
                        .map(text -> HostPort.parse(text, ServerSettings.DEFAULT_PORT))
                        .toList();
    }

    public List<String> addressStrings() {
        return addresses().stream().map(HostPort::toString).toList();
    }
}
