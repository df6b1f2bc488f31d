package io.wgfabric.examples;

import io.wgfabric.api.AuditLogCursor;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.test.TestPeer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.json.JsonMapper;

/** Admits a tenant's node under an authorizer, prints its addresses as JSON, and reads the resulting events. */
public final class TenantExample {
    private TenantExample() {}

    public static void main(String[] arguments) {
        try (var fabric = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")))) {
            fabric.setAuthorizer(request -> {
                boolean unpaid = request.tags().contains("tenant:unpaid");
                return CompletableFuture.completedFuture(!unpaid);
            });
            var spec = CreateTokenRequest.builder().build();
            var token = fabric.tenant("acme").issue(Actor.application("shop"), new RequestId("order-1"), spec);
            String text = token.toCompletableFuture().join().text();
            var node = new TestPeer("box-1").join(fabric, text);
            var mapper = JsonMapper.builder().findAndAddModules().build();
            System.out.println(mapper.writeValueAsString(node.addresses()));
            var batch = fabric.audit().changesAfter(AuditLogCursor.START).join();
            batch.events().forEach(event -> System.out.println(event.getClass().getSimpleName()));
        }
    }
}
