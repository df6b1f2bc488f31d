package io.wgfabric.manager.server;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.node.ManagerServices;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodeKeys;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.InternalCommand.JoinNode;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;

/**
 * The sole manager of a newly bootstrapped or restored cluster. It holds the cluster's keys, so it needs no join token.
 */
record InitialManager(ClusterKeyring keyring, NodeId self, KeyPair tlsKeyPair, X509Certificate certificate) {

    static InitialManager prepare(ClusterKeyring keyring, InstantSource clock) {
        NodeId self = NodeId.of(new SecureRandom().nextLong());
        KeyPair tlsKeyPair = KeyPairs.generateP256();
        X509Certificate certificate = keyring.ca()
                .issueNode(
                        tlsKeyPair.getPublic(), new NodeIdentity(keyring.cluster(), Role.MGMT, self), clock.instant());
        return new InitialManager(keyring, self, tlsKeyPair, certificate);
    }

    ManagerCredentials credentials() {
        return new ManagerCredentials(tlsKeyPair.getPrivate(), certificate, keyring.trustBundle());
    }

    /** Registers this manager as a cluster node and persists its identity. */
    void join(
            ReplicatedFabric fabric,
            Actor actor,
            NodeStore node,
            ServerSettings settings,
            AdvertisedAddresses advertised)
            throws IOException {
        NodeKeys keys = node.createKeys();
        NodeEndpoints endpoints = advertised.endpoints();
        ManagerServices services = advertised.services();
        BootstrapSubmitter.submit(
                fabric,
                actor,
                "first-manager:" + self,
                new JoinNode(null, self, Role.MGMT, new NodeName(settings.name()), keys, endpoints, services));
        Netmap netmap = Netmap.of(fabric.view()).orElseThrow();
        node.completeJoin(
                new NodeStore.Identity(
                        keyring.cluster(),
                        self,
                        netmap.member(self).orElseThrow().name(),
                        Role.MGMT,
                        List.of(services.api()),
                        settings.tunnel() ? settings.interfaceName() : null,
                        endpoints.mainPort(),
                        endpoints.sparePort(),
                        settings.advertise()),
                tlsKeyPair.getPrivate(),
                Certificates.encode(certificate),
                keyring.trustBundle(),
                SignedNetmap.of(keyring.signer().sign(netmap)));
    }

    @Override
    public String toString() {
        return "InitialManager[" + self + "]";
    }
}
