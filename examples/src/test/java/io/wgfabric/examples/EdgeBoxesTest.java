package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.ParallelTasks;
import io.wgfabric.simulation.machine.PingStats;
import io.wgfabric.simulation.machine.PingStream;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Real agents in network namespaces join a shop of three processes, which all have the same command line. Needs root.
 */
@Tag("embedding")
class EdgeBoxesTest {
    /** The boxes of each of the two customers. */
    private static final int BOXES = Integer.getInteger("boxes", 10);

    @ParameterizedTest
    @ValueSource(classes = {ShopOnJdk.class, ShopOnSpring.class})
    void boxesJoinRotateAndOutliveTheShop(Class<?> application) {
        try (FabricCluster shop =
                Shops.start(FabricCluster.of(3, 0).withRoutedNetwork(), application, self -> List.of())) {
            List<FabricNode> acme = join(shop, "acme");
            List<FabricNode> globex = join(shop, "globex");
            assertApart(acme, globex);
            assertApart(globex, acme);
            rotate(acme.get(0), acme.get(1), "with all three");
            for (FabricNode member : shop.managers()) {
                member.kill();
                FabricNode other = shop.manager();
                tell(
                        "a decision without " + member,
                        Durations.measure(() -> Shops.sell(other, "acme", "without-" + member, 1)));
                assertReach(globex);
                FabricNode late = shop.addPeer(
                        new JoinToken("late", Shops.sell(other, "globex", "late-" + member, 1)), List.of());
                tell(
                        "a box that joins then reaches another after",
                        late.machine().awaitPing(globex.get(0).v4()));
                member.restart();
            }
            shop.managers().forEach(FabricNode::kill);
            assertApart(acme, globex);
            tell("a restart of all", Durations.measure(() -> shop.restart(shop.managers())));
            awaitAllHubs(acme);
            rotate(acme.get(1), acme.get(0), "after it");
            assertApart(globex, acme);
            assertEquals(BOXES, Shops.boxes(shop.manager(), "acme").size());
        }
    }

    private static void tell(String what, Object figure) {
        System.out.println(what + ": " + figure);
    }

    private static List<FabricNode> join(FabricCluster shop, String customer) {
        JoinToken token = new JoinToken(customer, Shops.sell(shop.manager(), customer, customer, BOXES));
        return IntStream.range(0, BOXES)
                .mapToObj(number -> shop.addPeer(token, List.of()))
                .toList();
    }

    private static void assertApart(List<FabricNode> own, List<FabricNode> others) {
        List<Address> outside = others.stream().map(FabricNode::v4).toList();
        assertReach(own);
        ParallelTasks.map(own, box -> {
            assertEquals(Set.copyOf(outside), box.machine().unreachable(outside));
            String status = box.runCli("peer", "status", "-o", "json").toString();
            others.forEach(other -> assertFalse(status.contains("\"" + other.name() + "\""), status));
            return box;
        });
    }

    private static void assertReach(List<FabricNode> own) {
        List<Address> inside = own.stream().map(FabricNode::v4).toList();
        ParallelTasks.map(
                own,
                box -> Await.until(
                        box + " reaches its own",
                        () -> box.machine().unreachable(inside).isEmpty()));
    }

    /** The return of a hub that was left costs packets, which are not those of a rotation. */
    private static void awaitAllHubs(List<FabricNode> boxes) {
        String sessions = "wg show wgf0 latest-handshakes | grep -cvw 0 || :";
        for (FabricNode box : boxes) {
            Await.until(
                    box + " has three hubs", () -> box.machine().sh(sessions).equals("3"));
        }
        assertReach(boxes);
    }

    private static void rotate(FabricNode box, FabricNode other, String when) {
        String before = keyOf(box);
        PingStats count = new PingStream(other.machine(), box.v4(), PingStream.DEFAULT_INTERVAL).measureDuring(() -> {
            box.runCli("peer", "rotate");
            Await.until(box + " has another key", () -> !keyOf(box).equals(before));
        });
        tell("a rotation " + when, count);
        assertEquals(0, count.lost());
    }

    private static String keyOf(FabricNode box) {
        return box.machine().runChecked("wg", "show", "wgf0", "public-key").out();
    }
}
