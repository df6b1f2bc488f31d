package io.wgfabric.core.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.OperatorId;
import java.util.List;

/**
 * The API response to creating an operator (a user of the management API). It has everything that a credential file
 * needs except the secret, which the client already has.
 *
 * @param access {@code viewer}, {@code operator} or {@code admin}
 * @param managers the {@code HOST:PORT} of each REST API
 * @param authority the cluster's CA certificate, in DER
 */
public record CreateOperatorResponse(
        OperatorId id, String name, String access, ClusterId cluster, List<String> managers, Bytes authority) {}
