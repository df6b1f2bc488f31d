package io.wgfabric.client.internal.cluster;

import io.wgfabric.api.cluster.ClusterApi;
import io.wgfabric.api.cluster.ClusterApi.MetricsHistoryInfo;
import io.wgfabric.api.cluster.ClusterApi.TimeCorrection;
import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.client.internal.rest.RestClient;
import java.io.InputStream;
import java.time.Duration;

/** Implements {@link ClusterApi} with REST requests. */
public record RestClusterApi(RestClient client) implements ClusterApi {
    @Override
    public ClusterStatus status() {
        return client.allowingStaleReads(true).get("/v1/status", ClusterStatus.class);
    }

    @Override
    public String metrics() {
        return client.send("GET", "/metrics", null);
    }

    @Override
    public MetricsHistoryInfo metricsHistory(Duration period) {
        return client.get("/v1/metrics/history?minutes=" + period.toMinutes(), MetricsHistoryInfo.class);
    }

    @Override
    public InputStream backup() {
        return client.download("/v1/backup");
    }

    @Override
    public TimeCorrection resetTime() {
        return client.call("POST", "/v1/time", null, TimeCorrection.class);
    }
}
