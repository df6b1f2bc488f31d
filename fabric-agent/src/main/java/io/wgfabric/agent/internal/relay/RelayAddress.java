package io.wgfabric.agent.internal.relay;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import java.util.List;

/**
 * The addresses of a manager's relay.
 *
 * @param api the {@code HOST:PORT} of the manager's HTTPS port
 * @param endpoints the UDP endpoints, which have the same port number
 */
public record RelayAddress(NodeId node, String api, List<Endpoint> endpoints) {
    public RelayAddress {
        endpoints = List.copyOf(endpoints);
    }

    /** Returns the relay in this process, which listens at the given {@code HOST:PORT}. */
    public static RelayAddress local(NodeId node, String api) {
        try {
            return new RelayAddress(node, api, List.of(Endpoint.parse(api)));
        } catch (IllegalArgumentException e) {
            return new RelayAddress(node, api, List.of());
        }
    }

    /** Returns the relay of the manager that has the given API address and IP addresses. */
    public static RelayAddress of(NodeId node, String api, List<Address> addresses) {
        int port = Integer.parseInt(api.substring(api.lastIndexOf(':') + 1));
        return new RelayAddress(
                node,
                api,
                addresses.stream().map(address -> new Endpoint(address, port)).toList());
    }
}
