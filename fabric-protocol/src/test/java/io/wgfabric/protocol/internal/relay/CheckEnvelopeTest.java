package io.wgfabric.protocol.internal.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.wgfabric.api.common.Bytes;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckEnvelopeTest {
    private final Bytes transaction = StunMessage.newTransaction();
    private final byte[] check =
            StunMessage.builder(StunMessage.REQUEST, transaction).build();

    @ParameterizedTest
    @CsvSource({"0,48", "1452,1452"})
    void padsLikeWireGuard(int minBytes, int expectedBytes) {
        ByteBuf datagram = CheckEnvelope.wrap(check, minBytes);
        assertEquals(transaction, CheckEnvelope.unwrap(datagram).orElseThrow().transaction());
        assertEquals(expectedBytes, datagram.readableBytes());
        assertTrue(ByteBufUtil.hexDump(datagram).startsWith("0400000000000014ffffffffffffffff"));
    }

    @Test
    void rejectsOtherDatagrams() {
        assertEquals(
                Optional.empty(),
                CheckEnvelope.unwrap(CheckEnvelope.wrap(check, 0).setLong(8, 1)));
        assertEquals(
                Optional.empty(),
                CheckEnvelope.unwrap(CheckEnvelope.wrap(check, 0).setInt(4, -1)));
        for (int length = 0; length < 36; length++) {
            assertEquals(
                    Optional.empty(),
                    CheckEnvelope.unwrap(CheckEnvelope.wrap(check, 0).slice(0, length)));
        }
    }
}
