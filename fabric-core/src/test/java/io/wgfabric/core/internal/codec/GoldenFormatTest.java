package io.wgfabric.core.internal.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.machine.CommandRegistry;
import io.wgfabric.core.internal.presence.ClusterClock;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.GoldenSnapshotFixtures;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapDelta;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the log, snapshot and wire formats still decode and encode byte for byte as in the golden files. */
class GoldenFormatTest {

    static Stream<String> commandNames() {
        return GoldenFileFixtures.commands().keySet().stream();
    }

    static Stream<String> outcomeNames() {
        return GoldenFileFixtures.outcomes().keySet().stream();
    }

    static Stream<String> snapshotNames() {
        return GoldenSnapshotFixtures.all().keySet().stream();
    }

    static Stream<String> netmapNames() {
        return GoldenFileFixtures.netmaps().keySet().stream();
    }

    static Stream<String> deltaNames() {
        return GoldenFileFixtures.deltas().keySet().stream();
    }

    @ParameterizedTest
    @MethodSource("commandNames")
    void commandMatchesGoldenFile(String name) {
        CommandEnvelope value = GoldenFileFixtures.envelope(value(GoldenFileFixtures.commands(), name));
        byte[] encoded = CommandCodec.encode(value);
        assertEquals(value, CommandCodec.decode(GoldenFiles.read("command/" + name, encoded)));
        GoldenFiles.check("command/" + name, encoded);
    }

    @Test
    void envelopeWithUserMatchesGoldenFile() {
        byte[] encoded = CommandCodec.encode(GoldenFileFixtures.envelopeWithUser());
        assertEquals(
                GoldenFileFixtures.envelopeWithUser(), CommandCodec.decode(GoldenFiles.read("envelope/user", encoded)));
        GoldenFiles.check("envelope/user", encoded);
    }

    @ParameterizedTest
    @MethodSource("outcomeNames")
    void outcomeMatchesGoldenFile(String name) {
        CommandOutcome value = value(GoldenFileFixtures.outcomes(), name);
        byte[] encoded = StateCodec.encode(value);
        assertEquals(value, StateCodec.decodeOutcome(GoldenFiles.read("outcome/" + name, encoded)));
        GoldenFiles.check("outcome/" + name, encoded);
    }

    @ParameterizedTest
    @MethodSource("snapshotNames")
    void snapshotMatchesGoldenFile(String name) {
        FabricState value = value(GoldenSnapshotFixtures.all(), name);
        byte[] encoded = StateCodec.encode(value);
        assertEquals(value, StateCodec.decodeState(GoldenFiles.read("snapshot/" + name, encoded)));
        GoldenFiles.check("snapshot/" + name, encoded);
    }

    @ParameterizedTest
    @MethodSource("snapshotNames")
    void snapshotAuditChainVerifies(String name) {
        byte[] encoded = StateCodec.encode(value(GoldenSnapshotFixtures.all(), name));
        Bytes previousHash = Bytes.of(new byte[32]);
        for (var entry : StateCodec.decodeState(GoldenFiles.read("snapshot/" + name, encoded))
                .auditEntries()) {
            assertTrue(AuditLogHashChain.verify(previousHash, entry), "hash of audit entry " + entry.number());
            previousHash = entry.hash();
        }
    }

    @ParameterizedTest
    @MethodSource("netmapNames")
    void netmapMatchesGoldenFile(String name) {
        Netmap value = value(GoldenFileFixtures.netmaps(), name);
        byte[] encoded = Json.mapper().writeValueAsBytes(value);
        assertEquals(value, Json.mapper().readValue(GoldenFiles.read("netmap/" + name, encoded), Netmap.class));
        GoldenFiles.check("netmap/" + name, encoded);
    }

    @ParameterizedTest
    @MethodSource("deltaNames")
    void deltaMatchesGoldenFile(String name) {
        NetmapDelta value = value(GoldenFileFixtures.deltas(), name);
        byte[] encoded = Json.mapper().writeValueAsBytes(value);
        assertEquals(value, Json.mapper().readValue(GoldenFiles.read("delta/" + name, encoded), NetmapDelta.class));
        GoldenFiles.check("delta/" + name, encoded);
    }

    @Test
    void clockDatagramMatchesGoldenFile() {
        for (Boolean requestsReply : new Boolean[] {null, true}) {
            ClusterClock.ClockMessage value = new ClusterClock.ClockMessage(GoldenFileFixtures.TIME, requestsReply);
            String name = "datagram/clock-1" + (requestsReply == null ? "" : "-request");
            byte[] encoded = Json.write(value);
            assertEquals(value, Json.read(GoldenFiles.read(name, encoded), ClusterClock.ClockMessage.class));
            GoldenFiles.check(name, encoded);
        }
    }

    /** Verifies that a command's hash is stable across releases. The hash is used to recognize retries. */
    @Test
    void commandFingerprintIsStable() {
        CommandEnvelope envelope = GoldenFileFixtures.envelope(value(GoldenFileFixtures.commands(), "revoke-token-1"));
        assertEquals(
                "674be5894f238083353e145e7640dacf9c6f7f9f6a3756ff1d94837cc9ae68ca",
                CommandCodec.fingerprint(envelope).hex());
    }

    @Test
    void goldenFilesAndTestValuesCorrespond() {
        Set<String> tags = GoldenFileFixtures.commands().values().stream()
                .map(command -> "command/" + CommandRegistry.tag(command).replace('/', '-'))
                .collect(Collectors.toSet());
        SortedSet<String> files = GoldenFiles.names("command");
        assertTrue(files.containsAll(tags), () -> "missing golden files: " + minus(tags, files));
        assertPinned("command", commandNames());
        assertPinned("outcome", outcomeNames());
        assertPinned("snapshot", snapshotNames());
        assertPinned("netmap", netmapNames());
        assertPinned("delta", deltaNames());
    }

    private static void assertPinned(String directory, Stream<String> values) {
        Set<String> names = values.map(name -> directory + "/" + name).collect(Collectors.toSet());
        assertEquals(
                Set.of(), minus(GoldenFiles.names(directory), names), "golden files without a matching test value");
    }

    @Test
    void everyCommandEventAndOutcomeHasGoldenValue() {
        Set<Class<?>> seen = new HashSet<>();
        for (Command command : GoldenFileFixtures.commands().values()) {
            seen.add(command.getClass());
        }
        for (CommandOutcome outcome : GoldenFileFixtures.outcomes().values()) {
            seen.add(outcome.getClass());
            if (outcome instanceof CommandOutcome.Accepted accepted) {
                accepted.events().forEach(event -> seen.add(event.getClass()));
            }
        }
        CommandRegistry.types().forEach(type -> assertTrue(seen.contains(type), "no golden value for " + type));
        for (Class<?> sealed : List.of(Event.class, CommandOutcome.class)) {
            permittedRecords(sealed)
                    .filter(Class::isRecord)
                    .forEach(type -> assertTrue(seen.contains(type), "no golden value for " + type.getSimpleName()));
        }
    }

    /** Returns the records that implement a sealed interface, directly or indirectly. */
    private static Stream<Class<?>> permittedRecords(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(GoldenFormatTest::permittedRecords)
                : Stream.of(type);
    }

    @Test
    void goldenValuesCoverEveryFieldSetAndNull() {
        FieldCoverage coverage = new FieldCoverage();
        GoldenFileFixtures.commands().values().forEach(command -> coverage.visit(GoldenFileFixtures.envelope(command)));
        coverage.visit(GoldenFileFixtures.envelopeWithUser());
        GoldenFileFixtures.outcomes().values().forEach(coverage::visit);
        coverage.visit(GoldenFileFixtures.netmaps());
        coverage.visit(GoldenSnapshotFixtures.all());
        assertEquals(List.of(), coverage.missing());
    }

    /**
     * Tests that no rejection reason is renamed or removed. Reasons are serialized by name, so existing logs would
     * become unreadable.
     */
    @Test
    void rejectionReasonNamesAreStable() {
        byte[] encoded = Json.mapper()
                .writeValueAsBytes(Arrays.stream(ProblemType.values())
                        .map(ProblemType::text)
                        .toList());
        String[] pinned = Json.mapper().readValue(GoldenFiles.read("names/reasons", encoded), String[].class);
        for (String name : pinned) {
            assertEquals(
                    name, Json.mapper().convertValue(name, ProblemType.class).text());
        }
        assertFalse(pinned.length < 24);
    }

    /** Message codes are stored, and hashed into the audit log. Only the wording of a message may change. */
    @Test
    void messageCodesAreStable() {
        List<String> codes = Arrays.stream(MessageCode.values())
                .map(MessageCode::code)
                .sorted()
                .toList();
        byte[] golden = GoldenFiles.read("names/messages", Json.mapper().writeValueAsBytes(codes));

        assertEquals(Set.of(), minus(Set.of(Json.mapper().readValue(golden, String[].class)), Set.copyOf(codes)));
    }

    private static <T> T value(Map<String, T> values, String name) {
        return Objects.requireNonNull(values.get(name), "no golden value named " + name);
    }

    private static Set<String> minus(Set<String> all, Set<String> excluded) {
        TreeSet<String> difference = new TreeSet<>(all);
        difference.removeAll(excluded);
        return difference;
    }

    /**
     * Tracks which record fields the test data covers. Each field must be seen with a value, and a nullable field also
     * without one.
     */
    private static final class FieldCoverage {
        private final Set<RecordComponent> components = new HashSet<>();
        private final Set<String> set = new HashSet<>();
        private final Set<String> unset = new HashSet<>();

        void visit(@Nullable Object value) {
            if (value instanceof Collection<?> items) {
                items.forEach(this::visit);
            } else if (value instanceof Map<?, ?> map) {
                visit(map.keySet());
                visit(map.values());
            } else if (value instanceof Record record
                    && record.getClass().getName().startsWith("io.wgfabric")) {
                for (RecordComponent component : record.getClass().getRecordComponents()) {
                    components.add(component);
                    Object componentValue = valueOf(component, record);
                    (componentValue == null || isEmpty(componentValue) ? unset : set).add(name(component));
                    visit(componentValue);
                }
            }
        }

        private static boolean isEmpty(Object value) {
            return (value instanceof Collection<?> items && items.isEmpty())
                    || (value instanceof Map<?, ?> map && map.isEmpty())
                    || (value instanceof String text && text.isEmpty());
        }

        private static @Nullable Object valueOf(RecordComponent component, Record record) {
            try {
                component.getAccessor().setAccessible(true);
                return component.getAccessor().invoke(record);
            } catch (ReflectiveOperationException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        }

        private static String name(RecordComponent component) {
            return component.getDeclaringRecord().getSimpleName() + "." + component.getName();
        }

        List<String> missing() {
            List<String> missing = new ArrayList<>();
            for (RecordComponent component : components) {
                if (!set.contains(name(component))) {
                    missing.add(name(component) + " is not set in any golden value");
                }
                boolean nullable = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
                // No golden file holds a state from before bootstrap.
                if (nullable
                        && !unset.contains(name(component))
                        && !name(component).equals("FabricState.cluster")) {
                    missing.add(name(component) + " is not null in any golden value");
                }
            }
            return missing;
        }
    }
}
