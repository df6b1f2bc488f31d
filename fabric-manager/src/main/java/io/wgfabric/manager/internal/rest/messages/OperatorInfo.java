package io.wgfabric.manager.internal.rest.messages;

import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.security.OperatorRole;

/**
 * An API credential, without its secret.
 *
 * @param id the public part of the credential
 * @param name the unique name of the person or program that uses the credential
 * @param role the role that the credential grants
 */
public record OperatorInfo(
        OperatorId id,
        String name,
        @TextOf(OperatorRole.class) String role) {

    public static OperatorInfo of(Operator operator) {
        return new OperatorInfo(operator.id(), operator.name(), operator.role().text());
    }
}
