package io.wgfabric.scale.bench.member;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.maintenance.StatusResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A jetcd client for a single etcd member. Puts cycle through a few keys to keep the key index small. */
public final class EtcdClient implements BenchmarkWriteClient {
    private static final int KEY_COUNT = 256;

    private final String endpoint;
    private final Client client;
    private final KV kv;
    private final ByteSequence[] keys = new ByteSequence[KEY_COUNT];
    private final AtomicInteger nextKey = new AtomicInteger();

    /** Creates a client for the etcd member at {@code http://HOST:PORT}. It never fails over to another member. */
    public EtcdClient(String endpoint) {
        this.endpoint = endpoint;
        this.client = Client.builder()
                .endpoints(endpoint)
                .waitForReady(false)
                .connectTimeout(Duration.ofSeconds(1))
                .retryMaxAttempts(0)
                .build();
        this.kv = client.getKVClient();
        for (int i = 0; i < KEY_COUNT; i++) {
            keys[i] = ByteSequence.from("k" + i, StandardCharsets.US_ASCII);
        }
    }

    @Override
    public CompletableFuture<?> put(byte[] value) {
        return kv.put(keys[Math.floorMod(nextKey.getAndIncrement(), KEY_COUNT)], ByteSequence.from(value));
    }

    public boolean isLeader() {
        StatusResponse status = status();
        return status != null
                && status.getLeader() != 0
                && status.getLeader() == status.getHeader().getMemberId();
    }

    public @Nullable StatusResponse status() {
        try {
            return client.getMaintenanceClient().statusMember(endpoint).get(1, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    public boolean hasLeader() {
        StatusResponse status = status();
        return status != null && status.getLeader() != 0;
    }

    @Override
    public void close() {
        client.close();
    }
}
