package io.wgfabric.simulation.netns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.PingStats;
import io.wgfabric.simulation.machine.PingStream;
import io.wgfabric.simulation.machine.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests with real namespaces. Needs root. */
@Timeout(60)
@Tag("host")
final class LabNetworkTest {
    private static final Address ONE = Address.parse("10.77.0.1");
    private static final Address TWO = Address.parse("10.77.9.2");
    private static final Address NOBODY = Address.parse("10.77.9.3");

    @ParameterizedTest
    @EnumSource
    void hostsReachEachOtherAndNothingStays(LabNetwork.Layout layout) {
        String before = Shell.runChecked("ip", "addr").out();
        Path folder;
        String id;
        Process forever;
        LabHost closed;
        try (LabNetwork network = LabNetwork.open(layout)) {
            id = network.id();
            folder = network.directory();
            LabHost one = network.add("one", ONE.toString());
            LabHost two = network.add("two", TWO.toString());

            assertEquals(Set.of(NOBODY), one.unreachable(List.of(TWO, NOBODY)));
            assertEquals(Set.of(), two.unreachable(List.of(ONE)));
            assertEquals(List.of(ONE), addressesOf(one, "eth0"));
            assertEquals(before, Shell.runChecked("ip", "addr").out(), "the machine itself has nothing new");

            forever = one.spawnPiped(List.of("sleep", "1000"));
            closed = one;
        }
        assertThrows(LabException.class, () -> closed.run("true"), "nothing starts after the removal");
        assertFalse(forever.isAlive());
        assertFalse(Files.exists(folder));
        assertTrue(Namespaces.all().stream().noneMatch(name -> name.startsWith(id)));
    }

    private static List<Address> addressesOf(LabHost host, String name) {
        return host.interfaces().stream()
                .filter(each -> each.name().equals(name))
                .flatMap(each -> each.addresses().stream())
                .toList();
    }

    @Test
    void everyHostHasItsOwnSockets() {
        try (LabNetwork network = LabNetwork.open(LabNetwork.Layout.BRIDGE)) {
            LabHost one = network.add("one", ONE.toString());
            LabHost two = network.add("two", TWO.toString());

            one.runChecked("touch", "/run/wireguard/wgf0.sock");

            assertTrue(one.run("ls", "/run/wireguard").out().contains("wgf0.sock"), "also for the next program");
            assertTrue(Files.exists(one.sockets().resolve("wgf0.sock")));
            assertEquals("", two.run("ls", "/run/wireguard").out());
        }
    }

    @Test
    void aFlowCountsWhatIsLostWhileTheLineIsCut() {
        try (LabNetwork network = LabNetwork.open(LabNetwork.Layout.BRIDGE)) {
            LabHost one = network.add("one", ONE.toString());
            LabHost two = network.add("two", TWO.toString());
            one.awaitPing(TWO);
            try (PingStream flow = new PingStream(one, TWO, Duration.ofMillis(10))) {
                flow.awaitReplies(10);
                answerEchoes(two, false);
                Await.sleep(Duration.ofMillis(200));
                answerEchoes(two, true);
                flow.awaitReplies(10);
                PingStats count = flow.stop();
                assertTrue(count.lost() >= 10 && count.lost() <= 60, count::toString);
                assertEquals(Duration.ofMillis(10L * count.lost()), count.longestOutage(), count::toString);
            }
        }
    }

    private static void answerEchoes(LabHost host, boolean answers) {
        host.runChecked("sh", "-c", "echo " + (answers ? 0 : 1) + " >/proc/sys/net/ipv4/icmp_echo_ignore_all");
    }

    @Test
    void theRemainsOfAKilledLabAreSwept() throws Exception {
        Process maker = new ProcessBuilder("sleep", "1000").start();
        LabId dead = new LabId(maker.pid(), 1);
        Path folder = Files.createTempDirectory("fabric-lab-");
        LabRegister.add(dead, folder);
        Shell.runChecked("ip", "netns", "add", dead.namespace("p1"));

        LabNetwork.sweep();
        assertTrue(Namespaces.all().contains(dead.namespace("p1")), "its maker lives");

        maker.destroyForcibly().waitFor();
        assertTrue(LabNetwork.sweep() >= 1);
        assertFalse(Namespaces.all().contains(dead.namespace("p1")));
        assertFalse(Files.exists(folder));
    }

    @Test
    void logsAloneStay() throws Exception {
        Path logs;
        Path folder;
        try (LabNetwork network = LabNetwork.open(LabNetwork.Layout.BRIDGE)) {
            folder = network.directory();
            logs = network.logDirectory();
            Files.writeString(logs.resolve("m1.log"), "why\n");
            Files.writeString(folder.resolve("secret"), "key\n");
        }
        assertFalse(Files.exists(folder));
        assertEquals("why\n", Files.readString(logs.resolve("m1.log")));
    }
}
