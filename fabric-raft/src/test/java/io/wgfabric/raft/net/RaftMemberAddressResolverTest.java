package io.wgfabric.raft.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RaftMemberAddressResolverTest {
    private static final InetSocketAddress ONE = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    private static final InetSocketAddress TWO = new InetSocketAddress(InetAddress.getLoopbackAddress(), 2);

    private final AtomicReference<List<InetSocketAddress>> members = new AtomicReference<>(List.of());
    private final RaftMemberAddressResolver resolver = new RaftMemberAddressResolver(members::get);

    private List<InetSocketAddress> addresses() {
        return resolver.targets().stream().map(target -> target.address).toList();
    }

    @Test
    void resolvesNamesAndSkipsUnresolvableOnes() {
        members.set(List.of(
                InetSocketAddress.createUnresolved("localhost", 2),
                InetSocketAddress.createUnresolved("no-such-host.invalid", 3),
                ONE));
        resolver.refresh();
        assertEquals(List.of(TWO, ONE), addresses());
    }

    @Test
    void keepsDialStateAcrossRefreshes() {
        members.set(List.of(ONE));
        resolver.refresh();
        RaftMemberAddressResolver.DialTarget target = resolver.targets().get(0);
        target.onConnected("a");
        resolver.refresh();
        assertSame(target, resolver.targets().get(0));
        assertEquals("a", target.member);
        members.set(List.of(TWO, ONE));
        resolver.refresh();
        assertSame(target, resolver.targets().get(1));
        assertEquals("a", target.member);
        resolver.addGossiped("b", ONE);
        assertNull(target.member, "the address now belongs to another member");
    }

    @Test
    void forgetsGossipedAddressAfterRepeatedFailures() {
        resolver.refresh();
        resolver.addGossiped("b", ONE);
        resolver.addGossiped("b", TWO);
        assertEquals(List.of(TWO), addresses());
        RaftMemberAddressResolver.DialTarget target = resolver.targets().get(0);
        for (int i = 0; i <= 600; i++) {
            target.onDialFailed(i);
        }
        resolver.targets();
        assertEquals(List.of(), addresses());
        resolver.addGossiped("b", TWO);
        assertNotSame(target, resolver.targets().get(0));
    }

    @Test
    void dialBackoffDoublesUpToOneSecond() {
        RaftMemberAddressResolver.DialTarget target = new RaftMemberAddressResolver.DialTarget(ONE);
        target.onDialFailed(0);
        assertEquals(200, target.nextDialAt);
        target.onDialFailed(0);
        assertEquals(400, target.nextDialAt);
        for (int i = 0; i < 5; i++) {
            target.onDialFailed(0);
        }
        assertEquals(1000, target.nextDialAt);
    }

    @Test
    void allMatchIsFalseBeforeFirstRefresh() {
        members.set(List.of(ONE));
        assertFalse(resolver.allMatch(target -> true));
        resolver.refresh();
        assertTrue(resolver.allMatch(target -> true));
    }
}
