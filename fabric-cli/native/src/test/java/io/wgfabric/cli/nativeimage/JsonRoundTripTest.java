package io.wgfabric.cli.nativeimage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.nativeimage.metadata.JsonTypes;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads and writes a value of each JSON type inside the executable, and expects the same text as on the JVM. */
@Tag("native")
class JsonRoundTripTest {
    private final SampleValues samples = new SampleValues();

    /** Returns the inputs for {@link JsonEcho} that the JVM can read. Many records are never bound to JSON. */
    private List<String> inputs(Class<?> type) {
        List<String> inputs = new ArrayList<>();
        for (Object value : samples.of(type)) {
            try {
                inputs.add(type.getName() + " " + new String(Json.write(value), UTF_8));
            } catch (RuntimeException e) {
                // The type has a component that is not data.
            }
        }
        return inputs.stream()
                .filter(input -> JsonEcho.echo(input).startsWith("ok "))
                .toList();
    }

    @Test
    void executableBindsEveryTypeLikeTheJvm() throws Exception {
        List<String> inputs = JsonTypes.values().stream()
                .flatMap(type -> inputs(type).stream())
                .toList();

        List<String> outputs = NativeExecutable.run(String.join("\n", inputs), JsonEcho.OPTION)
                .lines()
                .toList();

        assertEquals(inputs.size(), outputs.size());
        List<String> differences = IntStream.range(0, inputs.size())
                .filter(i -> !outputs.get(i).equals(JsonEcho.echo(inputs.get(i))))
                .mapToObj(i -> inputs.get(i) + "\n  " + outputs.get(i))
                .toList();
        assertTrue(differences.isEmpty(), () -> String.join("\n", differences));
    }

    /** The other records are mostly the state of components, which holds keys, sockets and functions. */
    @Test
    void everyTypeOfTheApiAndTheWireFormatsHasAnInput() {
        List<Class<?>> untested = JsonTypes.values().stream()
                .filter(type ->
                        type.getName().matches("io.wgfabric.(api|protocol.internal.(wire|netmap.Netmap(Delta)?))\\b.*"))
                .filter(type -> inputs(type).isEmpty())
                .toList();

        assertEquals(List.of(), untested, "add values that these types accept to SampleValues");
    }
}
