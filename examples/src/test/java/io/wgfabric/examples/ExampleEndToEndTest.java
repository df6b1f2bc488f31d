package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the example shop with three server processes and real agents in network namespaces. Requires root. */
@Tag("embedding")
class ExampleEndToEndTest {
    private static final int BOXES = Integer.getInteger("boxes", 10);

    @ParameterizedTest
    @ValueSource(classes = {JavalinExample.class, SpringBootExample.class})
    void boxesJoinRotateKeysAndSurviveShopOutage(Class<?> application) {
        var driver = new ExampleApplicationDriver(application);
        try (ClusterDriver shop = driver.start(ClusterDriver.of(3, 0).withRoutedNetwork(), /* tunnels= */ true)) {
            List<NodeDriver> acme = join(driver, shop, "acme");
            List<NodeDriver> globex = join(driver, shop, "globex");
            assertIsolated(acme, globex);
            assertIsolated(globex, acme);
            assertLosslessRotation(acme.get(0), acme.get(1), "with all three managers running");
            for (NodeDriver member : shop.managers()) {
                member.kill();
                NodeDriver other = shop.manager();
                Runnable order = () -> driver.sell(other, "acme", "without-" + member, 1);
                report("time to commit an order without " + member, Durations.measure(order));
                assertConnected(globex);
                String token = driver.sell(other, "globex", "late-" + member, 1);
                NodeDriver lateBox = shop.addPeer(new JoinToken("late", token), List.of());
                Address target = globex.get(0).v4();
                report(
                        "time until a new box reaches another box",
                        lateBox.machine().awaitPing(target));
                member.restart();
            }
            shop.managers().forEach(NodeDriver::kill);
            assertIsolated(acme, globex);
            report("time to restart all managers", Durations.measure(() -> shop.restart(shop.managers())));
            assertConnected(acme);
            assertLosslessRotation(acme.get(1), acme.get(0), "after the restart");
            assertIsolated(globex, acme);
            assertEquals(BOXES, driver.boxes(shop.manager(), "acme").size());
        }
    }

    private static void report(String label, Object measurement) {
        System.out.println(label + ": " + measurement);
    }

    private static List<NodeDriver> join(ExampleApplicationDriver driver, ClusterDriver shop, String customer) {
        JoinToken token = new JoinToken(customer, driver.sell(shop.manager(), customer, customer, BOXES));
        return IntStream.range(0, BOXES)
                .mapToObj(number -> shop.addPeer(token, List.of()))
                .toList();
    }

    private static void assertIsolated(List<NodeDriver> tenantBoxes, List<NodeDriver> foreignBoxes) {
        List<Address> foreignAddresses =
                foreignBoxes.stream().map(NodeDriver::v4).toList();
        assertConnected(tenantBoxes);
        ParallelTaskRunner.map(tenantBoxes, box -> {
            assertEquals(Set.copyOf(foreignAddresses), box.machine().unreachable(foreignAddresses));
            String status = box.runCli("peer", "status", "-o", "json").toString();
            foreignBoxes.forEach(other -> assertFalse(status.contains("\"" + other.name() + "."), status));
            return box;
        });
    }

    private static void assertConnected(List<NodeDriver> tenantBoxes) {
        List<Address> addresses = tenantBoxes.stream().map(NodeDriver::v4).toList();
        ParallelTaskRunner.map(
                tenantBoxes,
                box -> Await.until(
                        box + " reaches all boxes of its tenant",
                        () -> box.machine().unreachable(addresses).isEmpty()));
    }

    private static void assertLosslessRotation(NodeDriver box, NodeDriver other, String phase) {
        // The managers abort the rotation of a node that has not yet reconnected to them.
        Await.until(
                box + " is online",
                () -> box.machine().runProgram(List.of("doctor")).out().contains(" is online"));
        String oldKey = publicKey(box);
        PingStats count = new ContinuousPing(other.machine(), box.v4(), ContinuousPing.DEFAULT_INTERVAL)
                .measureDuring(() -> {
                    box.runCli("peer", "rotate");
                    Await.until(box + " has a new key", () -> !publicKey(box).equals(oldKey));
                });
        report("key rotation " + phase, count);
        assertEquals(0, count.lost());
    }

    private static String publicKey(NodeDriver box) {
        return box.machine().runChecked("wg", "show", "wgf0", "public-key").out();
    }
}
