package io.wgfabric.api.flows;

/** Searches the flow logs. Every manager has the whole history, so a search needs no majority. See {@code Fabric} for the conventions. Thread-safe. */
public interface FlowApi {
    /** Returns the recorded connections that match a query, such as {@code FlowQuery.ALL.withTo("tag:db")}. */
    FlowResult query(FlowQuery query);

    /** Returns whether flow logs are on, and how far back they reach. */
    FlowResult.History history();
}
