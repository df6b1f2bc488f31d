package io.wgfabric.client.internal.flows;

import io.wgfabric.api.flows.FlowApi;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.Objects;

/** Implements {@link FlowApi} with REST requests. */
public record RestFlowApi(RestClient client) implements FlowApi {
    @Override
    public FlowResult query(FlowQuery query) {
        return client.get("/v1/flows?" + RestClient.query(Objects.requireNonNull(query)), FlowResult.class);
    }

    @Override
    public FlowResult.History history() {
        return client.get("/v1/flows/history", FlowResult.History.class);
    }
}
