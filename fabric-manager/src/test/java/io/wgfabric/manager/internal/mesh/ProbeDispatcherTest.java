package io.wgfabric.manager.internal.mesh;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.Address;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ProbeDispatcherTest {
    private static final NodeId WEB = NodeId.of(1);
    private static final NodeId DB = NodeId.of(2);
    private static final Address ADDRESS = Address.parse("10.0.0.2");

    private final BlockingQueue<byte[]> datagrams = new LinkedBlockingQueue<>();
    private final ProbeDispatcher origin = new ProbeDispatcher(datagrams::add, (node, instruction) -> {});

    @Test
    void probesThroughAnotherManagerAndAcceptsOnlyThatNodesResult() throws Exception {
        List<ProbeInstruction> stream = new ArrayList<>();
        ProbeDispatcher other = new ProbeDispatcher(origin::onDatagram, (node, instruction) -> stream.add(instruction));
        var outcome = startProbe();
        assertNotNull(datagrams.take(), "the first datagram is lost");
        other.onDatagram(datagrams.take());
        var result = new ProbeResult(stream.get(0).id(), true, TunnelStatus.direct(DB, 1L));

        other.onResult(DB, new ProbeResult(result.id(), false, null));
        other.onResult(WEB, result);

        assertEquals(Optional.of(result), outcome.get());
    }

    @Test
    void limitsPendingProbes() throws Exception {
        Set<Bytes> instructions = new HashSet<>();
        for (int i = 0; i < ProbeDispatcher.MAX_PENDING; i++) {
            assertFalse(startProbe().isDone());
        }
        while (instructions.size() < ProbeDispatcher.MAX_PENDING) {
            instructions.add(Bytes.of(datagrams.take()));
        }

        assertThrows(ProblemDetailsException.class, () -> origin.probe(WEB, DB, ADDRESS));
    }

    private Future<Optional<ProbeResult>> startProbe() {
        return CompletableFuture.supplyAsync(() -> origin.probe(WEB, DB, ADDRESS), Thread::startVirtualThread);
    }

    @Test
    void ignoresMalformedDatagrams() {
        for (String text : List.of("", "[]", "{", "{}", "null", "{\"node\":\"x\"}")) {
            assertDoesNotThrow(() -> origin.onDatagram(text.getBytes(StandardCharsets.UTF_8)), text);
        }
    }
}
