package io.wgfabric.scale.embedded;

import io.wgfabric.api.net.Address;
import io.wgfabric.examples.JavalinJGroupsExample;
import io.wgfabric.simulation.cluster.FabricCluster;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/** Configures a test cluster whose managers are instances of {@link JavalinJGroupsExample}. */
public final class JGroupsExampleManagers {
    private JGroupsExampleManagers() {}

    /** Replaces the managers with the example. {@code settings} holds further environment variables for it. */
    public static FabricCluster.Builder configure(FabricCluster.Builder builder, Map<String, String> settings) {
        String secret = UUID.randomUUID().toString();
        String staffKey = UUID.randomUUID().toString();
        return builder.withEmbeddedApp("Shop is ready.", JavalinJGroupsExample.class, members -> {
            Map<String, String> environment = new HashMap<>(settings);
            environment.put(
                    "SHOP_MEMBERS", members.stream().map(Address::toString).collect(Collectors.joining(",")));
            environment.put("SHOP_SECRET", secret);
            environment.put("SHOP_KEY", staffKey);
            return environment;
        });
    }
}
