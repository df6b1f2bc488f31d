package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.PolicySelector;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class PolicyStoreTest extends InMemoryFabricTestBase {
    @Test
    void eachChangeCreatesAVersion() {
        var denyAll = new AccessPolicy(null, List.of(), null);
        assertEquals(1, await(fabric.policy().set(SHOP, newRequestId(), denyAll, false)));
        assertEquals(Optional.of(denyAll), await(fabric.policy().get()));
        assertEquals(2, await(fabric.policy().remove(SHOP, newRequestId(), false)));
        assertEquals(Optional.empty(), await(fabric.policy().get()));
    }

    @Test
    void policyThatFailsItsTestsIsNotStored() {
        join("web");
        join("db");
        var test = new AccessPolicy.AccessTest(
                PolicySelector.parse("node:web"),
                PolicySelector.parse("node:db"),
                List.of(PortRange.parse("tcp/5432")),
                null);
        var policy = new AccessPolicy(null, List.of(), List.of(test));
        assertRejected(Reason.INVALID, "failed its tests", fabric.policy().set(SHOP, newRequestId(), policy, false));
        assertEquals(Optional.empty(), await(fabric.policy().get()));
    }
}
