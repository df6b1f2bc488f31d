package io.wgfabric.javalin.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HandshakeQueueTest {
    private final HandshakeQueue<String> queue = new HandshakeQueue<>(6);

    /** Adds one handshake per second. Its first letter is its source, which is preferred if it is a capital. */
    private void add(String... handshakes) {
        for (int i = 0; i < handshakes.length; i++) {
            String name = handshakes[i];
            queue.add(name, name.substring(0, 1), Character.isUpperCase(name.charAt(0)), TimeUnit.SECONDS.toNanos(i));
        }
    }

    private String drain() {
        return Stream.generate(() -> Objects.toString(queue.poll(), ""))
                .takeWhile(name -> !name.isEmpty())
                .collect(Collectors.joining(" "));
    }

    @Test
    void servesNewestFirstAndSourcesInTurn() {
        add("a1", "a2", "b1", "a3", "b2", "c1");
        assertEquals("c1 b2 b1 a3 a2 a1", drain());
    }

    @Test
    void preferredSourcesGetEveryOtherTurn() {
        add("A1", "A2", "b1", "c1", "d1");
        assertEquals("A2 d1 A1 c1 b1", drain());
    }

    @Test
    void shedsOldestWhenFullOrLate() {
        add("a1", "b1", "b2", "b3", "c1", "c2", "c3");
        assertEquals(List.of("a1"), queue.removeExcess(0));
        assertEquals(
                List.of("b1", "b2"),
                queue.removeExcess(HandshakeQueue.MAX_WAIT.plusSeconds(2).toNanos()));
        assertEquals("c3 c2 b3 c1", drain());
    }

    @Test
    void fullQueueAdmitsOnlyFurtherSources() {
        add("a1", "a2", "a3", "a4", "a5", "a6");
        assertFalse(queue.admits("a", false));
        assertTrue(queue.admits("b", false));

        add("b1", "c1", "d1", "e1", "f1");
        assertFalse(queue.admits("g", false));
        assertTrue(queue.admits("G", true));
    }
}
