package io.wgfabric.cli.userspace;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.peer.internal.node.UserspaceNode;
import io.wgfabric.peer.internal.node.UserspaceSettings;
import io.wgfabric.peer.internal.proxy.OverlaySocketProvider;
import io.wgfabric.peer.internal.proxy.ProxyServer;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.system.WireGuardPorts;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A userspace node with its proxies and port forwards. */
public final class UserspaceDaemon implements Closeable {
    private static final Logger LOGGER = System.getLogger(UserspaceDaemon.class.getName());

    /** Leaves time to stop within the 10 s after which Docker kills a container. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

    private final LocalNodeStore store;
    private final ListenerSettings settings;
    private final List<ListenerSpec> listeners;
    private final @Nullable WireGuardPorts fixedPorts;
    private final UserspaceNode node;
    private final ProxyServer proxies = new ProxyServer();

    /**
     * Validates the options, starts the helper and binds all ports. A failure thus never costs a token.
     *
     * @param ports the WireGuard ports, or null for the node's previous ports or any free ones
     */
    public UserspaceDaemon(LocalNodeStore store, UserspaceOptions options, @Nullable WireGuardPorts ports)
            throws IOException {
        this.store = store;
        settings = options.applyTo(store.identityStore()
                .directory()
                .readIfExists(NodeDataFileName.LISTENERS, ListenerSettings.class)
                .orElse(ListenerSettings.NONE));
        listeners = settings.parse();
        fixedPorts = ports == null ? storedFixedPorts(store) : ports;
        node = UserspaceNode.open(store, null, fixedPorts);
        try {
            for (ListenerSpec listener : listeners) {
                if (listener.bind(proxies, new OverlaySocketProvider(node))) {
                    LOGGER.log(
                            Level.WARNING,
                            "{0} is not a loopback address: any host that reaches it can "
                                    + "connect as this node, without authentication",
                            listener.local());
                }
            }
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private static @Nullable WireGuardPorts storedFixedPorts(LocalNodeStore store) throws IOException {
        return store.hasJoined() && UserspaceSettings.load(store).fixedPorts()
                ? new WireGuardPorts(
                        store.identity().mainPort(), store.identity().sparePort())
                : null;
    }

    public UserspaceNode node() {
        return node;
    }

    /** Stores the listeners and the choice of ports of a joined node for its next start. */
    public void saveSettings() throws IOException {
        store.identityStore().directory().write(NodeDataFileName.LISTENERS, settings);
        if (fixedPorts != null) {
            UserspaceSettings.load(store).withFixedPorts().save(store);
        }
    }

    /** Starts the agent and the listeners, and prints a line for each listener. */
    public Agent start(List<String> preferredManagers, Consumer<String> printer) throws IOException {
        node.start(preferredManagers);
        proxies.start();

        listeners.forEach(listener -> printer.accept(listener.describe()));
        if (listeners.isEmpty()) {
            printer.accept("No program can use this node yet; restart it with "
                    + "--socks5, --http-proxy, --forward or --expose.");
        }
        return node.agent();
    }

    @Override
    public void close() throws IOException {
        try (node) {
            node.withdrawServices();
            var overlay = new OverlaySocketProvider(node);
            Set<Integer> exposed = proxies.forwardedPorts(overlay);
            node.netstack().drain(exposed, DRAIN_TIMEOUT);
            exposed.forEach(port -> proxies.removeDrainedForward(overlay, port));
            proxies.close();
        }
    }
}
