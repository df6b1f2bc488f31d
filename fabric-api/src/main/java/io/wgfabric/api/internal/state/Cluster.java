package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.GatewaySettings;
import io.wgfabric.api.policy.AccessPolicy;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The identity and global settings of a cluster.
 *
 * @param epoch incremented by every recovery or restore, so that nodes reject messages from managers of an earlier
 *     epoch
 * @param level the feature level, whose commands all managers support; never decreases
 * @param pools the prefixes from which overlay addresses are allocated, at most {@code ClusterLimits.MAX_POOLS}
 * @param caCertificate the DER-encoded CA certificate; during a CA rotation, that of the old CA
 * @param mesh the mesh settings; null for {@link MeshSettings#DEFAULT}
 * @param preshared the PSK state; null for {@link PresharedKeyState#INITIAL}
 * @param policies the most recent access policy versions, the active one last; null if none was ever set
 * @param names the DNS settings; null for {@link DnsSettings#DEFAULT}
 * @param gateways the gateway settings; null if no gateway was ever configured
 * @param provider the OpenID Connect provider; null if user sign-in is disabled
 */
public record Cluster(
        ClusterId id,
        long epoch,
        int level,
        List<Prefix> pools,
        Bytes caCertificate,
        Instant created,
        @Nullable MeshSettings mesh,
        @Nullable PresharedKeyState preshared,
        @Nullable List<PolicyVersion> policies,
        @Nullable DnsSettings names,
        @Nullable GatewaySettings gateways,
        @Nullable IdentityProvider provider) {

    /** Creates a cluster with default settings. */
    public Cluster(ClusterId id, long epoch, int level, List<Prefix> pools, Bytes caCertificate, Instant created) {
        this(id, epoch, level, pools, caCertificate, created, null, null, null, null, null, null);
    }

    public MeshSettings meshSettings() {
        return mesh == null ? MeshSettings.DEFAULT : mesh;
    }

    public Cluster withMeshSettings(MeshSettings mesh) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }

    public PresharedKeyState presharedKeys() {
        return preshared == null ? PresharedKeyState.INITIAL : preshared;
    }

    public Cluster withPresharedKeys(PresharedKeyState keys) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, keys, policies, names, gateways, provider);
    }

    /** Returns the active access policy, or empty if all traffic between nodes is allowed. */
    public Optional<AccessPolicy> accessPolicy() {
        List<PolicyVersion> versions = policyVersions();
        return versions.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(versions.get(versions.size() - 1).policy());
    }

    /**
     * Returns the recent versions of the access policy. The active one is last. There are at most {@code
     * ClusterLimits.MAX_POLICY_VERSIONS}.
     */
    public List<PolicyVersion> policyVersions() {
        return policies == null ? List.of() : policies;
    }

    public Cluster withPolicies(List<PolicyVersion> versions) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, versions, names, gateways, provider);
    }

    public DnsSettings dns() {
        return names == null ? DnsSettings.DEFAULT : names;
    }

    public Cluster withDns(DnsSettings dns) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, dns, gateways, provider);
    }

    public Cluster withGateways(@Nullable GatewaySettings gateways) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withProvider(@Nullable IdentityProvider provider) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withCreated(Instant time) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, time, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withLevel(int level) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withPools(List<Prefix> pools) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withCaCertificate(Bytes newCertificate) {
        return new Cluster(
                id, epoch, level, pools, newCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withEpoch(long epoch) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }
}
