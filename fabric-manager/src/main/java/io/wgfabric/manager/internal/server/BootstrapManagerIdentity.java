package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;

/** The credentials for bootstrapping the first manager of a new or restored cluster. No join token is needed. */
public record BootstrapManagerIdentity(
        ClusterKeyring keyring, NodeId self, KeyPair tlsKeyPair, X509Certificate certificate) {

    public static BootstrapManagerIdentity prepare(ClusterKeyring keyring, InstantSource clock) {
        NodeId self = NodeId.of(new SecureRandom().nextLong());
        KeyPair tlsKeyPair = KeyPairs.generateP256();
        NodeIdentity identity = new NodeIdentity(keyring.cluster(), NodeRole.MGMT, self);
        X509Certificate certificate = keyring.ca().issueNode(tlsKeyPair.getPublic(), identity, clock.instant());
        return new BootstrapManagerIdentity(keyring, self, tlsKeyPair, certificate);
    }

    public ManagerCredentials credentials() {
        return new ManagerCredentials(tlsKeyPair.getPrivate(), certificate, keyring.trustBundle());
    }

    IdentityStore.Identity identity(ServerSettings settings, AdvertisedAddresses advertised) {
        return new IdentityStore.Identity(
                keyring.cluster(),
                self,
                new NodeName(settings.name()),
                NodeRole.MGMT,
                List.of(advertised.services().api()),
                settings.tunnel() ? settings.interfaceName() : null,
                advertised.endpoints().mainPort(),
                advertised.endpoints().sparePort(),
                settings.advertise());
    }

    @Override
    public String toString() {
        return "BootstrapManagerIdentity[" + self + "]";
    }
}
