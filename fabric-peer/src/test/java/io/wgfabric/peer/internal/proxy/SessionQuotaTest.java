package io.wgfabric.peer.internal.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.net.Address;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SessionQuotaTest {
    private static final int CAPACITY = 1_280;

    private final SessionQuota quota = new SessionQuota(CAPACITY);

    /** Returns how many sessions a client can still open, and takes them. */
    private int fill(String host, int port) {
        Address address = Address.parse(host);
        var client = new SessionQuota.Client(address.toPrefix(), address.toInetAddress(), port);
        for (int count = 0; count <= CAPACITY; count++) {
            try {
                quota.check(client);
            } catch (IOException e) {
                return count;
            }
            quota.add(client, 1);
        }
        throw new AssertionError("the quota is unlimited");
    }

    @Test
    void hostsLeaveRoomOnAllTheirPorts() {
        assertEquals(List.of(960, 160, 0), List.of(fill("10.0.0.1", 1), fill("10.0.0.1", 2), fill("10.0.0.1", 3)));
        assertEquals(List.of(120, 20, 0), List.of(fill("fd00::1", 1), fill("fd00::1", 2), fill("fd00::1", 3)));
        assertEquals(15, fill("10.0.0.2", 1));
        assertEquals(5, fill("127.0.0.1", 1));
    }

    @Test
    void severalHostsTogetherTakeEverything() {
        assertEquals(
                List.of(960, 240, 60, 15, 4, 1, 0),
                IntStream.rangeClosed(1, 7)
                        .mapToObj(host -> fill("10.0.0." + host, 1))
                        .toList());
    }
}
