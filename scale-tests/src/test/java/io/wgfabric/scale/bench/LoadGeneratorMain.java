package io.wgfabric.scale.bench;

import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.BenchmarkRpcClient;
import io.wgfabric.scale.bench.member.BenchmarkWriteClient;
import io.wgfabric.scale.bench.member.EtcdClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * A closed-loop load generator that keeps a fixed number of writes in flight to one member. Reads {@code IN_FLIGHT
 * MILLIS} lines from standard input and replies to each with {@code COUNT FAILED NANOS HISTOGRAM}. The histogram holds
 * request latencies in nanoseconds, compressed and Base64-encoded.
 */
public final class LoadGeneratorMain {
    private static final int VALUE_BYTES = 128;
    private static final long MAX_LATENCY_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final BenchmarkWriteClient client;
    private final byte[] value = new byte[VALUE_BYTES];
    private final Recorder latencies = new Recorder(MAX_LATENCY_NANOS, 3);
    private final AtomicLong failures = new AtomicLong();

    private LoadGeneratorMain(BenchmarkWriteClient client) {
        this.client = client;
    }

    /**
     * Runs the load generator until standard input is closed.
     *
     * @param arguments {@code front ADDRESS} or {@code etcd ADDRESS} for writes; {@code https ADDRESS TOKEN} for joins
     *     over a persistent connection; {@code connect ADDRESS TOKEN} for joins with a connection each; {@code library
     *     ADDRESS} for joins through the RPC server of an {@link JoinBenchmarkManagerMain}
     */
    public static void main(String[] arguments) throws Exception {
        try (BenchmarkWriteClient client = connect(arguments);
                BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            LoadGeneratorMain generator = new LoadGeneratorMain(client);
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] fields = line.split(" ", -1);
                System.out.println(generator.run(Integer.parseInt(fields[0]), Long.parseLong(fields[1])));
            }
        }
        System.exit(0); // do not wait for threads that client libraries left running
    }

    private static BenchmarkWriteClient connect(String[] arguments) throws IOException {
        String address = arguments[1];
        return switch (arguments[0]) {
            case "etcd" -> new EtcdClient("http://" + address);
            case "https" -> JoinLoadClient.withPersistentConnection(address, arguments[2]);
            case "connect" -> JoinLoadClient.withConnectionPerJoin(address, arguments[2]);
            case "library" -> JoinLoadClient.withEmbeddedApi(BenchmarkMemberConfig.parseAddress(address));
            default -> new BenchmarkRpcClient(BenchmarkMemberConfig.parseAddress(address));
        };
    }

    private String run(int inFlight, long durationMillis) throws InterruptedException {
        latencies.reset();
        failures.set(0);
        Semaphore finished = new Semaphore(0);
        long startNanos = System.nanoTime();
        long deadline = startNanos + TimeUnit.MILLISECONDS.toNanos(durationMillis);
        for (int i = 0; i < inFlight; i++) {
            put(deadline, finished);
        }
        finished.acquire(inFlight);
        long elapsedNanos = System.nanoTime() - startNanos;
        Histogram histogram = latencies.getIntervalHistogram();
        return histogram.getTotalCount() + " " + failures.get() + " " + elapsedNanos + " " + encode(histogram);
    }

    private void put(long deadline, Semaphore finished) {
        long sentNanos = System.nanoTime();
        var unused = client.put(value).whenComplete((response, failure) -> {
            long now = System.nanoTime();
            if (failure == null) {
                latencies.recordValue(Math.min(now - sentNanos, MAX_LATENCY_NANOS));
            } else {
                failures.incrementAndGet();
            }
            if (now < deadline) {
                put(deadline, finished);
            } else {
                finished.release();
            }
        });
    }

    private static String encode(Histogram histogram) {
        ByteBuffer buffer = ByteBuffer.allocate(histogram.getNeededByteBufferCapacity());
        int length = histogram.encodeIntoCompressedByteBuffer(buffer);
        return Base64.getEncoder().encodeToString(java.util.Arrays.copyOf(buffer.array(), length));
    }

    /** The throughput and the latencies, in nanoseconds, of one measurement interval. */
    record Measurement(long count, long failures, long elapsedNanos, Histogram latencies) {
        double opsPerSecond() {
            return count * 1e9 / elapsedNanos;
        }

        double latencyMillis(double percentile) {
            return latencies.getValueAtPercentile(percentile) / 1e6;
        }

        Measurement plus(Measurement other) {
            Histogram merged = latencies.copy();
            merged.add(other.latencies);
            return new Measurement(
                    count + other.count, failures + other.failures, elapsedNanos + other.elapsedNanos, merged);
        }

        static Measurement parse(String line) throws IOException {
            String[] fields = line.split(" ", -1);
            try {
                ByteBuffer bytes = ByteBuffer.wrap(Base64.getDecoder().decode(fields[3]));
                Histogram histogram = Histogram.decodeFromCompressedByteBuffer(bytes, MAX_LATENCY_NANOS);
                return new Measurement(
                        Long.parseLong(fields[0]), Long.parseLong(fields[1]), Long.parseLong(fields[2]), histogram);
            } catch (java.util.zip.DataFormatException e) {
                throw new IOException(e);
            }
        }
    }
}
