package io.wgfabric.agent.internal.firewall;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The datagrams at WireGuard's ports that the agent receives: connectivity checks, all that is not a WireGuard message,
 * and everything from some remote endpoints.
 *
 * @param agentPorts maps each WireGuard port to the agent's
 * @param diverted those remote endpoints
 */
public record SharedPorts(Map<Integer, Integer> agentPorts, Set<Endpoint> diverted) {
    /** The agent's batches are at least this large and its single datagrams smaller, so that a firewall can tell them apart. */
    public static final int MIN_BATCH_BYTES = RelayFrame.MAX_PAYLOAD_BYTES + 64;

    public SharedPorts {
        agentPorts = Collections.unmodifiableMap(new TreeMap<>(agentPorts));
        diverted = Set.copyOf(diverted);
    }
}
