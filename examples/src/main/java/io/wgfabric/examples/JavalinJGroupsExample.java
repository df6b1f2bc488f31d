package io.wgfabric.examples;

import io.wgfabric.jgroups.JGroupsEngine;
import io.wgfabric.manager.EmbeddedManager;

/** The shop of {@link JavalinExample}, replicated with jgroups-raft. {@code SHOP_SECRET} also encrypts replication. */
public final class JavalinJGroupsExample {
    private JavalinJGroupsExample() {}

    public static void main(String[] arguments) {
        EmbeddedManager manager = CustomerProvisioningService.managerBuilder()
                .engine(JGroupsEngine.tcp())
                .start();
        JavalinExample.serve(manager);
    }
}
