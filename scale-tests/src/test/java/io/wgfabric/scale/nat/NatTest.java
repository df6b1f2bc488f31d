package io.wgfabric.scale.nat;

import static io.wgfabric.simulation.netns.NatRouter.Mapping.DEPENDENT;
import static io.wgfabric.simulation.netns.NatRouter.Mapping.INDEPENDENT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.PingStats;
import io.wgfabric.simulation.netns.NamespaceHost;
import io.wgfabric.simulation.netns.NatRouter;
import io.wgfabric.simulation.netns.NatRouter.Mapping;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two new peers for each story find a way through the NATs between them, direct or relayed. */
@Tag("nat")
final class NatTest extends LabTest {
    /** The outage target in seconds: up to 15 s to detect a dead path, then the new endpoint is tried. */
    private static final int OUTAGE = 20;

    /** The one story whose pair never meets. */
    private static final String RELAYED = "both symmetric";

    private static final Duration STAYS = Duration.ofSeconds(20);

    private final List<NatRouter> nats = new ArrayList<>();
    private int sites;

    NatTest() {
        super(2, "story", "first answer", "direct", "measured");
    }

    /** @param mapping null for a machine without a NAT */
    private NamespaceHost site(@Nullable Mapping mapping) {
        NamespaceHost outside = host("r" + ++sites);
        if (mapping == null) {
            return outside;
        }
        nats.add(NatRouter.enable(outside, mapping, 51_820));
        return network.addBehind(outside, "n" + sites, "10.1." + sites + ".2");
    }

    /** Lets two peers join, and counts from their first answer until an event is over. The second one begins. */
    private PingStats meet(String story, NamespaceHost first, NamespaceHost second, Runnable event) {
        FabricNode one = fabric.addPeer(first);
        FabricNode two = fabric.addPeer(second);
        Duration answered = second.awaitPing(one.v4());
        PingStats count = two.startPing(one.v4()).measureDuring(event);
        table.row(story, answered, isDirect(), count);
        assertEquals(!story.equals(RELAYED), isDirect(), "whether they are direct in the end");
        return count;
    }

    private boolean isDirect() {
        List<FabricNode> pair = fabric.peers();
        return pair.get(0).isDirect(pair.get(1)) && pair.get(1).isDirect(pair.get(0));
    }

    private void awaitDirect() {
        await("both ends are direct", this::isDirect);
    }

    /** Disturbs a direct pair. Its way either never stops, or comes back after a time over the relay. */
    private Runnable disturb(Runnable disturbance) {
        return () -> {
            awaitDirect();
            disturbance.run();
            Await.poll(STAYS, () -> !isDirect());
            awaitDirect();
        };
    }

    @AfterEach
    void leave() {
        fabric.peers().forEach(fabric::remove);
        nats.clear();
    }

    @ParameterizedTest
    @CsvSource({"both open,,", "one behind a NAT,INDEPENDENT,", "one symmetric,,DEPENDENT"})
    void aPairWithAnOpenEndIsDirectAndLosesNothing(String story, @Nullable Mapping one, @Nullable Mapping other) {
        assertEquals(0, meet(story, site(one), site(other), this::awaitDirect).lost());
    }

    @Test
    @Tag("smoke")
    void twoPeersBehindNatsMeet() {
        latencyTarget(
                "switch to a direct path between NATs",
                1,
                meet("both behind NATs", site(INDEPENDENT), site(INDEPENDENT), this::awaitDirect)
                        .longestOutage());
    }

    @Test
    @Tag("smoke")
    void twoPeersBehindSymmetricNatsAreRelayedWithoutALoss() {
        Runnable stay = () -> assertFalse(Await.poll(STAYS, this::isDirect));
        assertEquals(0, meet(RELAYED, site(DEPENDENT), site(DEPENDENT), stay).lost());
    }

    @Test
    void aNatThatRebootsCostsAShortOutage() {
        Runnable reboot = disturb(() -> nats.get(1).reboot(INDEPENDENT));
        latencyTarget(
                "NAT reboot",
                OUTAGE,
                meet("a NAT reboots", site(INDEPENDENT), site(INDEPENDENT), reboot)
                        .longestOutage());
    }

    @Test
    void anAddressThatChangesCostsNothingThatLasts() {
        NamespaceHost moving = site(null);
        Runnable move = disturb(() -> network.changeAddress(moving, Address.parse("203.0.113.1")));
        latencyTarget(
                "address change",
                OUTAGE,
                meet("an address changes", site(null), moving, move).longestOutage());
    }

    @Test
    void aDirectWayThatAppearsIsTaken() {
        Runnable change = () -> {
            assertFalse(Await.poll(STAYS, this::isDirect));
            nats.forEach(nat -> nat.reboot(INDEPENDENT));
            awaitDirect();
        };
        latencyTarget(
                "switch after the NAT type changes",
                OUTAGE,
                meet("NATs become direct", site(DEPENDENT), site(DEPENDENT), change)
                        .longestOutage());
    }

    @Test
    void symmetricNatsOfIpv4DoNotMatterWhereThereIsIpv6() {
        NamespaceHost one = site(DEPENDENT);
        NamespaceHost other = site(DEPENDENT);
        network.addAddress(one, Address.parse("2001:db8:1::" + sites));
        network.addAddress(other, Address.parse("2001:db8:2::" + sites));
        latencyTarget(
                "switch to a direct IPv6 path",
                1,
                meet("symmetric, with IPv6", one, other, this::awaitDirect).longestOutage());
    }

    @Test
    void aNetworkBehindAPeerIsReachedWhileItIsApproved() {
        FabricNode router = peer("router");
        FabricNode other = peer("other");
        Address printer = behind(router, "10.3.1.2");
        route(router, "10.3.1.0/24");
        Duration answered = other.machine().awaitPing(printer);
        PingStats count = other.startPing(printer).measureDuring(() -> fabric.rotateKeys(router));
        table.row("a network behind a peer, whose keys rotate", answered, isDirect(), count);
        assertEquals(0, count.lost());
        approve(router, "none");
        await("the printer is silent", () -> !other.reaches(printer));
    }
}
