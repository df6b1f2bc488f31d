package io.wgfabric.core.wire;

import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.OperatorId;
import java.util.List;

/**
 * A new operator, and what his file needs beside the credential that the asker has.
 *
 * @param access {@code viewer}, {@code operator} or {@code admin}
 * @param managers {@code HOST:PORT} of REST interfaces
 * @param authority the cluster's authority, DER
 */
public record OperatorCreated(
        OperatorId id, String name, String access, ClusterId cluster, List<String> managers, Bytes authority) {}
