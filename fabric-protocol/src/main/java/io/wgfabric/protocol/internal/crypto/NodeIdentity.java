package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * The cluster, role and node ID in a node certificate. They are encoded as the subject alternative name
 * {@code wgfabric://CLUSTER/ROLE/NODE} (RFC 5280 section 4.2.1.6).
 */
public record NodeIdentity(ClusterId cluster, NodeRole role, NodeId node) {
    private static final String SCHEME = "wgfabric://";

    public String uri() {
        return SCHEME + cluster + "/" + role.text() + "/" + node;
    }

    /** Returns the node identity in a certificate. Empty if the certificate has none or several. */
    public static Optional<NodeIdentity> of(X509Certificate certificate) {
        List<String> uris = Certificates.uris(certificate).stream()
                .filter(uri -> uri.startsWith(SCHEME))
                .toList();
        return uris.size() == 1 ? parse(uris.get(0)) : Optional.empty();
    }

    private static Optional<NodeIdentity> parse(String uri) {
        String[] parts = uri.substring(SCHEME.length()).split("/", -1);
        if (parts.length != 3) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new NodeIdentity(new ClusterId(parts[0]), NodeRole.parse(parts[1]), new NodeId(parts[2])));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
