package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.net.PortRange;
import io.wgfabric.jgroups.internal.storage.Frames;
import io.wgfabric.manager.internal.flows.FlowBatch.Flow;
import io.wgfabric.manager.internal.flows.FlowBatch.Header;
import io.wgfabric.manager.internal.flows.FlowBatch.Row;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Encodes a series of batches, one per {@linkplain Frames frame}. A frame has a format number, the strings that the
 * series has not used before, the header and the rows. Strings are then referred to by their index, so that a node is
 * described only once in a file or message. Not thread-safe.
 */
final class FlowCodec {
    static final int HEADER_BYTES = 2 + 3 * Character.BYTES + 6 * Long.BYTES;
    static final int ROW_BYTES = 5 * Character.BYTES + 2 + Integer.BYTES;

    private static final byte FORMAT = 1;
    private static final int INDEX_ENTRY_BYTES = 104;
    private static final List<PortRange.Protocol> PROTOCOLS =
            List.of(PortRange.Protocol.TCP, PortRange.Protocol.UDP, PortRange.Protocol.ICMP);

    private final Map<String, Character> indexes = new HashMap<>();
    private long heapBytes;

    /** Returns an upper estimate of the heap that the strings of the series occupy. */
    long heapBytes() {
        return heapBytes;
    }

    boolean contains(String text) {
        return indexes.containsKey(text);
    }

    /** Returns whether the series should end. The remaining indexes suffice for any one write. */
    boolean isFull() {
        return indexes.size() > Character.MAX_VALUE / 2;
    }

    static int sizeOf(String text) {
        return Character.BYTES + text.getBytes(StandardCharsets.UTF_8).length;
    }

    byte[] encode(FlowBatch batch) {
        Header header = batch.header();
        List<String> added = new ArrayList<>();
        ByteBuffer body = ByteBuffer.allocate(HEADER_BYTES + batch.rows().size() * ROW_BYTES);
        body.putLong(header.origin())
                .putLong(header.sequence())
                .putLong(header.id())
                .put((byte) (header.last() ? 1 : 0));
        body.putLong(header.received()).putLong(header.start()).putLong(header.end());
        body.putChar(indexOf(header.reporter(), added)).putChar(indexOf(header.reporterName(), added));
        for (Row row : batch.rows()) {
            Flow flow = row.flow();
            body.putChar(indexOf(flow.source(), added)).putChar(indexOf(flow.destination(), added));
            body.put((byte) PROTOCOLS.indexOf(flow.protocol())).putChar((char) flow.port());
            body.put((byte) (flow.allowed() ? 1 : 0)).putChar(indexOf(flow.rule(), added));
            body.putChar(indexOf(row.initiator(), added)).putInt(row.connections());
        }
        ByteBuffer frame = Frames.allocate(
                body.capacity() + added.stream().mapToInt(FlowCodec::sizeOf).sum());
        frame.put(FORMAT).putChar((char) added.size());
        for (String text : added) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            frame.putChar((char) bytes.length).put(bytes);
        }
        return Frames.finish(frame.put(body.flip()));
    }

    private char indexOf(String text, List<String> added) {
        return indexes.computeIfAbsent(text, unused -> {
            added.add(text);
            heapBytes += INDEX_ENTRY_BYTES + (long) Character.BYTES * text.length();
            return (char) indexes.size();
        });
    }

    /**
     * Decodes the wanted batches of a series. Their rows keep the whole series in memory, and are not thread-safe.
     * Returns the offset of the first unreadable frame, or of the end.
     */
    static int decode(byte[] series, Predicate<Header> wanted, Consumer<FlowBatch> consumer) {
        List<String> strings = new ArrayList<>();
        int offset = 0;
        while (true) {
            ByteBuffer in = Frames.payloadAt(series, offset);
            if (in == null || in.get() != FORMAT) {
                return offset;
            }
            decodeStrings(in, strings);
            var header = new Header(
                    in.getLong(),
                    in.getLong(),
                    in.getLong(),
                    in.get() == 1,
                    in.getLong(),
                    in.getLong(),
                    in.getLong(),
                    strings.get(in.getChar()),
                    strings.get(in.getChar()));
            if (wanted.test(header)) {
                consumer.accept(new FlowBatch(header, decodeRows(in, strings)));
            }
            offset += Frames.HEADER_BYTES + in.limit();
        }
    }

    /** Returns the position of the last intact frame, even if it follows a damaged one. */
    static Optional<FlowCursor> lastPosition(byte[] series) {
        for (int offset = series.length - 1; offset >= 0; offset--) {
            ByteBuffer in = Frames.payloadAt(series, offset);
            if (in != null && in.get() == FORMAT) {
                decodeStrings(in, new ArrayList<>());
                return Optional.of(FlowCursor.of(in.getLong(), in.getLong()));
            }
        }
        return Optional.empty();
    }

    private static void decodeStrings(ByteBuffer in, List<String> strings) {
        for (int count = in.getChar(); count > 0; count--) {
            byte[] bytes = new byte[in.getChar()];
            in.get(bytes);
            strings.add(new String(bytes, StandardCharsets.UTF_8));
        }
    }

    /** Returns a view that decodes on access, so that a search can hold all batches of a segment. */
    private static List<Row> decodeRows(ByteBuffer in, List<String> strings) {
        int first = in.position();
        return new AbstractList<>() {
            @Override
            public int size() {
                return (in.limit() - first) / ROW_BYTES;
            }

            @Override
            public Row get(int index) {
                in.position(first + index * ROW_BYTES);
                var flow = new Flow(
                        strings.get(in.getChar()),
                        strings.get(in.getChar()),
                        PROTOCOLS.get(in.get()),
                        in.getChar(),
                        in.get() == 1,
                        strings.get(in.getChar()));
                return new Row(flow, strings.get(in.getChar()), in.getInt());
            }
        };
    }
}
