package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.audit.AuditQuery;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestPeer;

/** Finds out who has removed a node. */
public final class AuditExample {
    private AuditExample() {}

    public static void main(String[] arguments) {
        try (Fabric fabric = InMemoryFabric.builder().startAs("shop")) {
            new TestPeer("box-1").join(fabric);
            fabric.nodes().remove("box-1");
            for (var entry : fabric.audit().search(AuditQuery.ALL.withAction("remove-node"))) {
                System.out.println(entry.actor().id() + " removed " + entry.subjectName());
            }
        }
    }
}
