package io.wgfabric.examples;

import io.wgfabric.manager.EmbeddedManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.infinispan.Cache;
import org.infinispan.configuration.cache.CacheMode;
import org.infinispan.configuration.global.ShutdownHookBehavior;
import org.infinispan.configuration.parsing.ConfigurationBuilderHolder;
import org.infinispan.manager.DefaultCacheManager;
import org.infinispan.remoting.transport.jgroups.JGroupsTransport;
import org.jgroups.JChannel;

/**
 * A shop whose Infinispan cache and embedded manager share one JGroups channel. The arguments are this node's name, the
 * address of its manager, and the comma-separated addresses of all managers. The environment variable {@code SECRET}
 * authenticates the managers. See docs/runbook/shared-jgroups-channel.md.
 */
public final class InfinispanExample {
    static final String STACK = "org/infinispan/configuration/default-jgroups-tcp.xml";

    private InfinispanExample() {}

    public static void main(String[] arguments) throws Exception {
        String name = arguments[0];
        List<String> managers = List.of(arguments[2].split(",", -1));

        JChannel channel = new JChannel(STACK).name(name);
        var builder = EmbeddedManager.builder(Path.of("data", name))
                .members(managers, System.getenv("SECRET"))
                .name(name)
                .self(arguments[1])
                .channel(channel);
        DefaultCacheManager caches = startInfinispan(channel);
        EmbeddedManager manager = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            manager.close();
            caches.stop();
        }));

        Cache<String, Integer> stock = caches.getCache("stock");
        stock.putIfAbsent("boxes", 42);
        manager.awaitReady(Duration.ofMinutes(10));
        var cluster = manager.as("shop").cluster().status().cluster();
        System.out.println(name + ": " + stock.get("boxes") + " boxes in stock, manager of " + cluster);
        Thread.currentThread().join();
    }

    /** Connects the channel. Infinispan ignores it unless the configuration is passed in a holder. */
    static DefaultCacheManager startInfinispan(JChannel channel) {
        var holder = new ConfigurationBuilderHolder();
        var global = holder.getGlobalConfigurationBuilder();
        global.transport().clusterName("shop").transport(new JGroupsTransport(channel));
        global.shutdown().hookBehavior(ShutdownHookBehavior.DONT_REGISTER);
        holder.newConfigurationBuilder("stock").clustering().cacheMode(CacheMode.REPL_SYNC);
        return new DefaultCacheManager(holder, true);
    }
}
