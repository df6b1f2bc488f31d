package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.TextOf;
import io.wgfabric.api.security.Operator;

/**
 * An API credential, without its secret.
 *
 * @param id the public part of the credential
 * @param name the unique name of the person or program that uses the credential
 * @param access the role that the credential grants
 */
public record OperatorInfo(
        OperatorId id,
        String name,
        @TextOf(Operator.AccessLevel.class) String access) {

    public static OperatorInfo of(Operator operator) {
        return new OperatorInfo(
                operator.id(), operator.name(), operator.access().text());
    }
}
