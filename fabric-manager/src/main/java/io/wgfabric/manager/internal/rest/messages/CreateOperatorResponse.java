package io.wgfabric.manager.internal.rest.messages;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.security.OperatorRole;
import java.util.List;

/**
 * A newly created API credential. It has everything that a credential file needs except the secret, which the client
 * already has.
 *
 * @param id the ID that the client chose
 * @param name the unique name of the person or program that uses the credential
 * @param role the role that the credential grants
 * @param cluster the cluster in which the credential is valid
 * @param managers the {@code HOST:PORT} of each REST API
 * @param caCertificate the cluster's CA certificate, in DER
 */
public record CreateOperatorResponse(
        OperatorId id,
        String name,
        @TextOf(OperatorRole.class) String role,
        ClusterId cluster,
        List<String> managers,
        Bytes caCertificate) {}
