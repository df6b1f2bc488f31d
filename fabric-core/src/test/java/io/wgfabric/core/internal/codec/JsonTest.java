package io.wgfabric.core.internal.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.core.internal.state.GoldenSnapshotFixtures;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CaCertificate;
import io.wgfabric.protocol.internal.wire.CertificateRequest;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import io.wgfabric.protocol.internal.wire.SetIpv6Request;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JacksonException;

/** Tests the encoding of the messages between nodes, and that their parsing is strict. */
class JsonTest {
    private static final CaCertificate CA =
            new CaCertificate(2, GoldenFileFixtures.bytes(9, 1), GoldenFileFixtures.bytes(9, 2));

    static Stream<Object> values() {
        List<Object> values = new ArrayList<>();
        values.addAll(GoldenFileFixtures.netmaps().values());
        values.addAll(GoldenFileFixtures.deltas().values());
        GoldenSnapshotFixtures.all()
                .values()
                .forEach(state -> values.addAll(state.nodes().values()));
        PresharedKeyRequest.PeerPair pair = new PresharedKeyRequest.PeerPair(
                1, GoldenFileFixtures.key(1), GoldenFileFixtures.NODE, GoldenFileFixtures.key(2));
        values.add(new JoinRequest(
                new RequestId("r-1"),
                "a \"token\" \\ of ä, \u0001 and \n",
                NodeRole.MGMT,
                new NodeName("m1"),
                GoldenFileFixtures.KEYS,
                GoldenFileFixtures.ENDPOINTS,
                GoldenFileFixtures.SERVICES,
                GoldenFileFixtures.bytes(5, 3),
                FeatureLevels.LATEST));
        values.add(Heartbeat.builder(1, new Revision(7), Revision.ZERO, "1.2.3", "kernel")
                .peers(3)
                .traffic(new TrafficStats(4L, null, 5, Long.MAX_VALUE))
                .caGeneration(1)
                .digest(GoldenFileFixtures.bytes(32, 4))
                .pendingHandshakes(List.of(GoldenFileFixtures.NODE))
                .tunnels(List.of(TunnelStatus.direct(GoldenFileFixtures.NODE, 12L)))
                .build());
        values.add(new HeartbeatResponse(Lease.forCluster(30), true, null, null));
        values.add(new HeartbeatResponse(
                Lease.SHORT, null, new HeartbeatResponse.MonitoringAssignment(List.of(), List.of()), null));
        values.add(new CertificateRequest(GoldenFileFixtures.bytes(5, 5)));
        values.add(new CertificateResponse(GoldenFileFixtures.bytes(5, 6), List.of(CA)));
        values.add(new PresharedKeyRequest(List.of(pair)));
        values.add(new PresharedKeyResponse(
                List.of(new PresharedKeyResponse.IssuedKey(pair, GoldenFileFixtures.bytes(32, 7)))));
        values.add(new StateVersion(2, new Revision(3)));
        return values.stream();
    }

    @ParameterizedTest
    @MethodSource("values")
    void recordSurvivesARoundTrip(Object value) {
        assertEquals(value, Json.read(Json.write(value), value.getClass()));
    }

    record Owners(Map<NodeName, String> names, Map<Prefix, String> subnets) {}

    @Test
    void valueTypeSurvivesARoundTripAsAKey() {
        var owners = new Owners(Map.of(NodeName.parse("web.acme"), "a"), Map.of(Prefix.parse("10.0.0.0/8"), "b"));

        assertEquals(owners, Json.read(Json.write(owners), Owners.class));
    }

    static final class Counter {
        int count;
    }

    @Test
    void refusesToBindAClassThatIsNotARecord() {
        List<Executable> uses =
                List.of(() -> Json.write(new Counter()), () -> Json.mapper().readValue("{\"count\":1}", Counter.class));
        for (Executable use : uses) {
            String message =
                    String.valueOf(assertThrows(JacksonException.class, use).getMessage());
            assertTrue(message.contains("must be a record"), message);
        }
    }

    @Test
    void arraySurvivesARoundTrip() {
        CaCertificate[] value = {CA, new CaCertificate(3, GoldenFileFixtures.bytes(9, 1), null)};
        byte[] json = Json.write(value);

        assertArrayEquals(value, Json.read(json, CaCertificate[].class));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "[]",
                "{",
                "{\"epoch\":1,\"revision\":2}}",
                "{\"epoch\":1,\"revision\":2} 3",
                "{\"revision\":2}",
                "{\"epoch\":null,\"revision\":2}",
                "{\"epoch\":1}",
                "{\"epoch\":\"1\",\"revision\":2}",
                "{\"epoch\":1.5,\"revision\":2}",
                "{\"epoch\":-1,\"revision\":2}",
                "{\"epoch\":1,\"revision\":-2}",
                "{\"epoch\":9223372036854775808,\"revision\":2}",
                "{\"epoch\":1,\"epoch\":1,\"revision\":2}",
                "{\"epoch\":1,\"revision\":2,\"more\":3}"
            })
    void rejectsMalformedRecord(String json) {
        assertThrows(
                JacksonException.class, () -> Json.read(json.getBytes(StandardCharsets.UTF_8), StateVersion.class));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"pairs\":[null]}",
                "{\"pairs\":{}}",
                "{\"pairs\":[{\"generation\":2147483648}]}",
                "{\"pairs\":[{\"generation\":1,\"ownKey\":\"no key\"}]}"
            })
    void rejectsMalformedList(String json) {
        assertThrows(
                JacksonException.class,
                () -> Json.read(json.getBytes(StandardCharsets.UTF_8), PresharedKeyRequest.class));
    }

    @Test
    void ignoresUnknownFieldsOnlyWhenTolerant() {
        byte[] newer = "{\"next\":{\"of\":[1]},\"enabled\":true}".getBytes(StandardCharsets.UTF_8);
        assertEquals(true, Json.readTolerant(newer, SetIpv6Request.class).enabled());
        assertThrows(JacksonException.class, () -> Json.read(newer, SetIpv6Request.class));
    }

    record Scalars(
            String text,
            NodeName name,
            NodeRole role,
            Boolean flag,
            Instant time,
            Revision revision,
            List<String> list) {}

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'text':1}",
                "{'text':true}",
                "{'name':1}",
                "{'role':0}",
                "{'role':'0'}",
                "{'flag':1}",
                "{'flag':'true'}",
                "{'time':1}",
                "{'revision':1.5}",
                "{'list':[1]}",
                "{'list':[null]}",
                "{'text':'a','text':'b'}"
            })
    void tolerantReaderCoercesNothing(String text) {
        byte[] json = text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        assertThrows(JacksonException.class, () -> Json.readTolerant(json, Scalars.class));
    }
}
