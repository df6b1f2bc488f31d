package io.wgfabric.core;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.UnavailableException;
import java.util.concurrent.CompletionStage;

/** A subscription to one node's configuration, created by {@link ConfigProvider#watch}. Thread-safe. */
public interface ConfigWatch extends AutoCloseable {
    /**
     * Returns a stage that completes when the watch ends. It completes normally after {@link #close}. Otherwise it fails
     * with one of these:
     *
     * <ul>
     *   <li>{@link CommandRejectedException} if the node has no configuration, or loses it by removal or quarantine;
     *   <li>{@link UnavailableException} if the first read finds no quorum, the fabric is closed, or its replica halts or conflicts with another one;
     *   <li>the exception that the listener threw.
     * </ul>
     */
    CompletionStage<Void> ended();

    /** Ends the watch without waiting for a call to the listener that is already under way. Idempotent. */
    @Override
    void close();
}
