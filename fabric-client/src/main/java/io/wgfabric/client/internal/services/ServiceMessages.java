package io.wgfabric.client.internal.services;

/** The REST messages about services that the Java API does not expose. */
public final class ServiceMessages {
    private ServiceMessages() {}

    /**
     * The definition of a service.
     *
     * @param tag the tag that a node needs to be a replica
     */
    public record SetServiceRequest(String tag) {}
}
