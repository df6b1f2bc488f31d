package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.AddressStatus.State;
import io.wgfabric.api.net.AddressStatus;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.core.Ipam;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import java.util.List;
import org.junit.jupiter.api.Test;

final class IpamTest extends InMemoryFabricTestBase {
    private static final Address ADDRESS = Address.parse("10.20.0.50");
    private static final NodeName DB = new NodeName("db");

    private final Ipam ipam = fabric.ipam();

    @Test
    void addressPassesThroughReservationLeaseAndCooldown() {
        assertEquals(
                State.RESERVED,
                await(ipam.reserve(SHOP, newRequestId(), ADDRESS, DB)).state());
        assertEquals(List.of(), await(ipam.leases()));

        NodeSummary db = join("db");
        NodeSummary web = join("web");
        assertEquals(List.of(ADDRESS), db.addresses());
        assertEquals(
                List.of(web.id(), db.id()),
                await(ipam.leases()).stream().map(AddressStatus::node).toList());
        assertEquals(List.of(await(ipam.status(ADDRESS))), await(ipam.reservations()));

        assertEquals(
                State.LEASED, await(ipam.release(SHOP, newRequestId(), ADDRESS)).state());
        assertEquals(List.of(), await(ipam.reservations()));
        assertRejected(Reason.ADDRESS_TAKEN, "remove the node", ipam.release(SHOP, newRequestId(), ADDRESS));

        submit(new RemoveNode(db.id(), "retired"));
        assertEquals(State.COOLDOWN, await(ipam.status(ADDRESS)).state());
        assertEquals(
                State.FREE, await(ipam.release(SHOP, newRequestId(), ADDRESS)).state());
        assertRejected(Reason.ADDRESS_UNKNOWN, "not reserved", ipam.release(SHOP, newRequestId(), ADDRESS));
    }

    @Test
    void addsPoolOncePerRequestId() {
        Prefix pool = Prefix.parse("fd00:20::/64");
        RequestId request = newRequestId();
        PoolUsage added = await(ipam.addPool(SHOP, request, pool));
        assertEquals(pool, added.pool());
        assertEquals(added, await(ipam.addPool(SHOP, request, pool)));
        assertEquals(
                List.of(POOL, pool),
                await(ipam.pools()).stream().map(PoolUsage::pool).toList());
        assertRejected(Reason.INVALID, "overlap", ipam.addPool(SHOP, newRequestId(), pool));
        assertRejected(Reason.REQUEST_ID_REUSED, "", ipam.reserve(SHOP, request, ADDRESS, DB));
    }

    @Test
    void rejectsAddressesThatAreTakenOrOutsideThePools() {
        Address leased = join("web").addresses().get(0);
        Address outside = Address.parse("10.99.0.1");
        assertRejected(Reason.ADDRESS_TAKEN, "web", ipam.reserve(SHOP, newRequestId(), leased, DB));
        assertRejected(Reason.INVALID, "10.99.0.1", ipam.reserve(SHOP, newRequestId(), outside, DB));
        assertRejected(Reason.INVALID, "10.99.0.1", ipam.status(outside));
    }

    @Test
    void removesPoolAndRejectsLateRetryOfItsAddition() {
        Prefix pool = Prefix.parse("fd00:20::/64");
        RequestId addition = newRequestId();
        await(ipam.addPool(SHOP, addition, pool));

        List<PoolUsage> remaining = await(ipam.removePool(SHOP, newRequestId(), pool));

        assertEquals(List.of(POOL), remaining.stream().map(PoolUsage::pool).toList());
        assertRejected(Reason.INVALID, "since been removed", ipam.addPool(SHOP, addition, pool));
    }
}
