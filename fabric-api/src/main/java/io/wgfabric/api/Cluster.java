package io.wgfabric.api;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The facts that hold for the cluster as a whole.
 *
 * @param epoch grows when the cluster is recovered or restored, so that nodes refuse what managers of the dead epoch
 *     still say
 * @param level the level whose commands all managers understand; it only grows
 * @param caCertificate the certificate authority's certificate, DER; while another one follows it, the older one's
 * @param mesh null, as first written, for {@link MeshPolicy#FIRST}
 * @param preshared null, as first written, for {@link PresharedKeys#NEVER}
 * @param policies the newest access policies, the one in force last; null, as first written, if there never was one
 * @param names null, as first written, for {@link Dns#FIRST}
 * @param gateways null while the cluster never had a gateway
 * @param provider null while people cannot sign in by OpenID Connect
 */
public record Cluster(
        ClusterId id,
        long epoch,
        int level,
        List<Prefix> pools,
        Bytes caCertificate,
        Instant created,
        @Nullable MeshPolicy mesh,
        @Nullable PresharedKeys preshared,
        @Nullable List<PolicyVersion> policies,
        @Nullable Dns names,
        @Nullable Gateways gateways,
        @Nullable IdentityProvider provider) {

    /** Creates a cluster whose administrators have said nothing of the mesh. */
    public Cluster(ClusterId id, long epoch, int level, List<Prefix> pools, Bytes caCertificate, Instant created) {
        this(id, epoch, level, pools, caCertificate, created, null, null, null, null, null, null);
    }

    public MeshPolicy meshPolicy() {
        return mesh == null ? MeshPolicy.FIRST : mesh;
    }

    public Cluster withMesh(MeshPolicy policy) {
        return new Cluster(
                id,
                epoch,
                level,
                pools,
                caCertificate,
                created,
                policy,
                preshared,
                policies,
                names,
                gateways,
                provider);
    }

    public PresharedKeys presharedKeys() {
        return preshared == null ? PresharedKeys.NEVER : preshared;
    }

    public Cluster withPresharedKeys(PresharedKeys keys) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, keys, policies, names, gateways, provider);
    }

    /** Returns the access policy in force; nothing while every node reaches every other. */
    public Optional<AccessPolicy> accessPolicy() {
        List<PolicyVersion> versions = policyVersions();
        return versions.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(versions.get(versions.size() - 1).policy());
    }

    /** Returns the newest access policies, the one in force last; empty if there never was one. */
    public List<PolicyVersion> policyVersions() {
        return policies == null ? List.of() : policies;
    }

    public Cluster withPolicies(List<PolicyVersion> versions) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, versions, names, gateways, provider);
    }

    public Dns dns() {
        return names == null ? Dns.FIRST : names;
    }

    public Cluster withDns(Dns dns) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, dns, gateways, provider);
    }

    public Cluster withGateways(Gateways shared) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, shared, provider);
    }

    public Cluster withProvider(@Nullable IdentityProvider other) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, created, mesh, preshared, policies, names, gateways, other);
    }

    public Cluster withCreated(Instant time) {
        return new Cluster(
                id, epoch, level, pools, caCertificate, time, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withLevel(int newLevel) {
        return new Cluster(
                id,
                epoch,
                newLevel,
                pools,
                caCertificate,
                created,
                mesh,
                preshared,
                policies,
                names,
                gateways,
                provider);
    }

    public Cluster withPools(List<Prefix> newPools) {
        return new Cluster(
                id,
                epoch,
                level,
                newPools,
                caCertificate,
                created,
                mesh,
                preshared,
                policies,
                names,
                gateways,
                provider);
    }

    public Cluster withCaCertificate(Bytes newCertificate) {
        return new Cluster(
                id, epoch, level, pools, newCertificate, created, mesh, preshared, policies, names, gateways, provider);
    }

    public Cluster withEpoch(long newEpoch) {
        return new Cluster(
                id,
                newEpoch,
                level,
                pools,
                caCertificate,
                created,
                mesh,
                preshared,
                policies,
                names,
                gateways,
                provider);
    }
}
