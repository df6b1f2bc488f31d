package io.wgfabric.agent;

import io.wgfabric.agent.firewall.ForwardingConfigurator;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Persists host-specific state in the data directory: the local administrator's settings and the changes that the agent
 * made to the host. A netmap cannot override them. Each file is updated atomically; there is no other synchronization.
 */
public final class HostSettingsStore {
    static final String EXIT_NODE_FILE = "exit.json";
    static final String FORWARDING_FILE = "forwarding.json";
    static final String QUARANTINE_FILE = "outside.json";
    static final String DNS_FILE = "names.json";
    static final String ROUTES_FILE = "offered.json";
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    private final NodeStore store;

    HostSettingsStore(NodeStore store) {
        this.store = store;
    }

    /**
     * The exit node that this host uses.
     *
     * @param node null if the selection was cleared
     */
    record ExitNodeSetting(@Nullable NodeId node) {}

    private record AdvertisedRoutes(List<Prefix> networks) {}

    private record QuarantineState(String why) {}

    private record DnsSetting(boolean on) {}

    /** @param boot the boot ID at the time of the change, which the kernel does not keep across reboots */
    private record ForwardingState(String boot, Set<String> families) {}

    /** Returns the exit node setting, or empty if it was never set. */
    Optional<ExitNodeSetting> exitNode() throws IOException {
        try {
            return Optional.of(store.read(EXIT_NODE_FILE, ExitNodeSetting.class));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    void saveExitNode(ExitNodeSetting exit) throws IOException {
        store.write(EXIT_NODE_FILE, exit);
    }

    /**
     * Returns the subnet routes that the local administrator advertises. The agent forwards to no other subnet,
     * regardless of the netmap.
     */
    List<Prefix> advertisedRoutes() throws IOException {
        try {
            return store.read(ROUTES_FILE, AdvertisedRoutes.class).networks();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    /** Replaces the advertised subnet routes. */
    public void saveAdvertisedRoutes(List<Prefix> routes) throws IOException {
        store.write(ROUTES_FILE, new AdvertisedRoutes(List.copyOf(routes)));
    }

    /** Returns whether node names are added to this host's {@code /etc/hosts}. */
    boolean isDnsEnabled() throws IOException {
        try {
            return store.read(DNS_FILE, DnsSetting.class).on();
        } catch (NoSuchFileException e) {
            return true;
        }
    }

    public void saveDnsEnabled(boolean enabled) throws IOException {
        store.write(DNS_FILE, new DnsSetting(enabled));
    }

    /** Returns a number that changes whenever the exit node, route or DNS setting changes. */
    long settingsVersion() {
        long version = 0;
        for (String file : List.of(EXIT_NODE_FILE, ROUTES_FILE, DNS_FILE)) {
            version += store.directory().resolve(file).toFile().lastModified();
        }
        return version;
    }

    /** Returns the reason why this node is quarantined, or empty if it is not. */
    Optional<String> quarantineReason() throws IOException {
        try {
            return Optional.of(
                    store.read(QUARANTINE_FILE, QuarantineState.class).why());
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** @param reason null once the quarantine has ended */
    void saveQuarantineReason(@Nullable String reason) throws IOException {
        if (reason == null) {
            store.delete(QUARANTINE_FILE);
        } else if (!reason.equals(quarantineReason().orElse(null))) {
            store.write(QUARANTINE_FILE, new QuarantineState(reason));
        }
    }

    /**
     * Returns the persistent record of the forwarding that the agent enabled; see
     * {@link ForwardingConfigurator.StateStore}.
     */
    ForwardingConfigurator.StateStore forwarding() {
        return new ForwardingConfigurator.StateStore() {
            @Override
            public Set<String> enabledFamilies() throws IOException {
                try {
                    ForwardingState saved = store.read(FORWARDING_FILE, ForwardingState.class);
                    return saved.boot().equals(boot()) ? saved.families() : Set.of();
                } catch (NoSuchFileException e) {
                    return Set.of();
                }
            }

            @Override
            public void enabledFamilies(Set<String> families) throws IOException {
                store.write(FORWARDING_FILE, new ForwardingState(boot(), Set.copyOf(families)));
            }
        };
    }

    private static String boot() throws IOException {
        return Files.exists(BOOT_ID) ? Files.readString(BOOT_ID).strip() : "";
    }
}
