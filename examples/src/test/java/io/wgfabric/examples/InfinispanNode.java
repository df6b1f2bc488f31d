package io.wgfabric.examples;

import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.internal.rest.InProcessTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.infinispan.Cache;
import org.infinispan.manager.DefaultCacheManager;
import org.jgroups.JChannel;
import org.jgroups.conf.ConfiguratorFactory;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.ProtocolStackConfigurator;
import org.jgroups.protocols.DISCARD;
import org.jgroups.protocols.TP;
import org.jgroups.stack.ProtocolStack;
import org.jspecify.annotations.Nullable;

/** An Infinispan node in this JVM that can also run a manager. It can be stopped and started again. */
final class InfinispanNode implements AutoCloseable {
    private final String name;
    private final String host;
    private final String managerAddress;
    private final Path data;
    private @Nullable JChannel channel;
    private @Nullable DefaultCacheManager caches;
    private @Nullable EmbeddedManager manager;

    /** @param host a loopback address of its own, because FD_SOCK2 derives its port from that of the transport */
    InfinispanNode(String name, String host, Path directory) throws IOException {
        this.name = name;
        this.host = host;
        managerAddress = host + ":" + LoopbackPorts.find(host, 1).get(0);
        data = directory.resolve(name);
    }

    String name() {
        return name;
    }

    String managerAddress() {
        return managerAddress;
    }

    JChannel channel() {
        return Objects.requireNonNull(channel);
    }

    EmbeddedManager manager() {
        return Objects.requireNonNull(manager);
    }

    Cache<String, Integer> cache() {
        return Objects.requireNonNull(caches).getCache("stock");
    }

    RaftMemberStatus raftStatus() {
        return InProcessTransport.contextOf(manager().as("test")).fabric().log().status();
    }

    /** Creates a channel with Infinispan's default stack, but on ephemeral ports and with discovery inside the JVM. */
    void createChannel() throws Exception {
        ProtocolStackConfigurator defaults = ConfiguratorFactory.getStackConfigurator(InfinispanExample.STACK);
        List<ProtocolConfiguration> protocols = defaults.getProtocolStack();
        for (int i = 0; i < protocols.size(); i++) {
            Map<String, String> properties = protocols.get(i).getProperties();
            switch (protocols.get(i).getProtocolName()) {
                case "TCP" -> properties.putAll(Map.of("bind_addr", host, "bind_port", "0"));
                case "FD_SOCK2" -> properties.putAll(Map.of("bind_addr", host, "offset", "1"));
                case "MPING" -> protocols.set(i, new ProtocolConfiguration("LOCAL_PING"));
                default -> {}
            }
        }
        channel = new JChannel(defaults).name(name);
    }

    void startInfinispan() {
        caches = InfinispanExample.startInfinispan(channel());
    }

    EmbeddedManager.Builder managerBuilder(List<String> members) {
        return EmbeddedManager.builder(data)
                .members(members, "s".repeat(32))
                .name(name)
                .self(managerAddress)
                .channel(channel());
    }

    void startManager(List<String> members) {
        manager = managerBuilder(members).start();
    }

    void stopManager() {
        if (manager != null) {
            manager.close();
        }
        manager = null;
    }

    void stopInfinispan() {
        if (caches != null) {
            caches.stop();
        }
        caches = null;
    }

    /** Drops all messages from and to this node, as if it had lost power. */
    void isolate() throws Exception {
        channel()
                .stack()
                .insertProtocol(
                        new DISCARD()
                                .discardAll(true)
                                .excludeItself(true)
                                .setAddress(channel().getAddress()),
                        ProtocolStack.Position.ABOVE,
                        TP.class);
    }

    @Override
    public void close() {
        stopManager();
        stopInfinispan();
        if (channel != null) {
            channel.close();
        }
    }
}
