package io.wgfabric.agent.internal.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;

class ShortNameCheckerTest {
    private final List<String> queried = new CopyOnWriteArrayList<>();

    /** Many networks answer every query for a single label with SERVFAIL. */
    @ParameterizedTest
    @ValueSource(ints = {Rcode.NXDOMAIN, Rcode.SERVFAIL})
    void rechecksOldestNamesInBatches(int rcode) throws IOException, InterruptedException {
        Map<String, List<Address>> names = new LinkedHashMap<>();
        List.of("a", "b", "c", "d", "e").forEach(name -> names.put(name, List.of()));
        CountDownLatch checked = new CountDownLatch(1);
        try (DatagramSocket server = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            new Thread(() -> serve(server, rcode)).start();
            var config = new HostResolverConfig(
                    List.of(Endpoint.of((InetSocketAddress) server.getLocalSocketAddress())), List.of(), true);
            try (ShortNameChecker checker = new ShortNameChecker(config, Set.of(), checked::countDown)) {
                checker.track(config, names);
                assertTrue(checked.await(30, TimeUnit.SECONDS));

                assertEquals(List.of("a", "b", "c"), recheck(checker));
                assertEquals(List.of("d", "e", "a"), recheck(checker));
            }
        }
    }

    private List<String> recheck(ShortNameChecker checker) {
        queried.clear();
        checker.recheck();
        return queried.stream().distinct().toList();
    }

    private void serve(DatagramSocket server, int rcode) {
        try {
            while (!server.isClosed()) {
                DatagramPacket packet = new DatagramPacket(new byte[DnsServer.MAX_BYTES], DnsServer.MAX_BYTES);
                server.receive(packet);
                Message message = new Message(Arrays.copyOf(packet.getData(), packet.getLength()));
                queried.add(message.getQuestion().getName().toString(true));
                message.getHeader().setFlag(Flags.QR);
                message.getHeader().setRcode(rcode);
                packet.setData(message.toWire());
                server.send(packet);
            }
        } catch (IOException e) {
            // The test has closed the socket.
        }
    }
}
