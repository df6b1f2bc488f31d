package io.wgfabric.core.wire;

import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.security.Operator;

/** An API user's ID, name and access level ({@code viewer}, {@code operator} or {@code admin}). */
public record OperatorInfo(OperatorId id, String name, String access) {

    public static OperatorInfo of(Operator operator) {
        return new OperatorInfo(
                operator.id(), operator.name(), operator.access().text());
    }
}
