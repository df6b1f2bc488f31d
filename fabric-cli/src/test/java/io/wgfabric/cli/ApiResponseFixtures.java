package io.wgfabric.cli;

import io.wgfabric.api.cluster.ClusterStatus;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.protocol.internal.codec.Json;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;

/** Creates API responses that have only the fields that a test needs. */
public final class ApiResponseFixtures {
    private static final ObjectReader READER =
            Json.mapper().reader().without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);

    private ApiResponseFixtures() {}

    public static ClusterStatus status(String json) {
        return READER.forType(ClusterStatus.class).readValue(json);
    }

    public static NodeInfo node(int id, String name, String fields) {
        return READER.forType(NodeInfo.class).readValue("""
                {"id":"n-000000000000%s","name":"%s","role":"peer","statusSince":"2026-03-01T00:00:00Z",%s}
                """.formatted(id, name, fields));
    }
}
