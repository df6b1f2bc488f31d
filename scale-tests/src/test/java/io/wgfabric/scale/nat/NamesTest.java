package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.cluster.FabricNode;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Programs find the fabric's names. Needs curl too. */
final class NamesTest extends LabTest {
    private final FabricNode a = peer("a");
    private final FabricNode b = peer("b");

    NamesTest() {
        super(2, "program", "found");
    }

    @Test
    void programsFindRecordsWhileNoManagerRuns() {
        List<String> names =
                IntStream.range(0, 999).mapToObj(number -> "record-" + number).toList();
        names.forEach(name -> fabric.rest().decide("POST", "/v1/dns/records", Map.of("name", name, "target", "b")));
        assertTrue(hearManagers(List.of(a)));
        fabric.managers().forEach(FabricNode::kill);
        assertEquals(
                3L * names.size(),
                a.host()
                        .sh("getent ahostsv4 $@", names)
                        .lines()
                        .filter(line -> line.startsWith(b.v4() + " "))
                        .count());
    }
}
