package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.node.NodeState;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.core.Membership;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MembershipApiTest extends InMemoryFabricTestBase {
    private final Membership nodes = fabric.nodes();

    @Test
    void changeReturnsTheChangedNode() {
        NodeId box = join("box").id();
        assertEquals(
                NodeState.QUARANTINED,
                await(nodes.quarantine(SHOP, newRequestId(), box, "stolen", null))
                        .state());
        assertEquals(
                NodeState.ACTIVE,
                await(nodes.release(SHOP, newRequestId(), box)).state());
        NodeSummary renamed = await(nodes.rename(SHOP, newRequestId(), box, new NodeName("db")));
        assertEquals(Optional.of(renamed), await(nodes.find(new NodeName("db"))));
        assertEquals(List.of(renamed), await(nodes.list()));
    }

    @Test
    void removalRevokesTheTokenUnlessItIsKept() {
        var spec = CreateTokenRequest.builder().uses(3).build();
        String token = await(fabric.tokens().issue(SHOP, newRequestId(), spec)).text();
        await(nodes.remove(
                SHOP, newRequestId(), new TestPeer("box-1").join(fabric, token).id(), "returned", true));
        assertEquals("valid", await(fabric.tokens().list()).get(0).state());
        await(nodes.remove(
                SHOP, newRequestId(), new TestPeer("box-2").join(fabric, token).id(), "stolen", false));
        assertEquals("revoked", await(fabric.tokens().list()).get(0).state());
        assertEquals(List.of(), nodes.listLocal());
    }

    @Test
    void quarantineNeedsAReason() {
        assertRejected(
                Reason.INVALID,
                "reason",
                nodes.quarantine(SHOP, newRequestId(), join("box").id(), " ", null));
    }
}
