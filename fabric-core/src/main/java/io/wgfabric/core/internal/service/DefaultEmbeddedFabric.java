package io.wgfabric.core.internal.service;

import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Authorizer;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.core.AuditLog;
import io.wgfabric.core.ConfigProvider;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.Ipam;
import io.wgfabric.core.Membership;
import io.wgfabric.core.PolicyStore;
import io.wgfabric.core.ServiceRegistry;
import io.wgfabric.core.Tenant;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.UserDirectory;
import io.wgfabric.core.internal.audit.DefaultAuditLog;
import io.wgfabric.core.internal.audit.RejectedRequestAuditor;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.StateReplica;
import io.wgfabric.core.internal.configs.DefaultConfigProvider;
import io.wgfabric.core.internal.configs.NetmapPublisher;
import io.wgfabric.core.internal.crypto.OperatorCredential;
import io.wgfabric.core.internal.identity.DefaultUserDirectory;
import io.wgfabric.core.internal.ipam.DefaultIpam;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.nodes.DefaultMembership;
import io.wgfabric.core.internal.nodes.NodeJoinService;
import io.wgfabric.core.internal.policy.DefaultPolicyStore;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.RequestExecutor;
import io.wgfabric.core.internal.services.DefaultServiceRegistry;
import io.wgfabric.core.internal.tenants.DefaultTenant;
import io.wgfabric.core.internal.tokens.DefaultTokenIssuer;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;

/** The facades of one replica, which Java callers and the REST API share. */
public final class DefaultEmbeddedFabric implements EmbeddedFabric {
    private static final long RETRY_NANOS = 50_000_000;

    private final FabricStateReplica fabric;
    private final ClusterKeyring keyring;
    private final NetmapPublisher netmaps;
    private final RejectedRequestAuditor rejections;
    private final TokenIssuer tokens;
    private final Membership nodes;
    private final PolicyStore policy;
    private final AuditLog audit;
    private final Ipam ipam;
    private final ConfigProvider configs;
    private final RequestExecutor requests;
    private final NodeJoinService admission;

    /** Creates an instance from a manager's components.  */
    public DefaultEmbeddedFabric(
            FabricStateReplica fabric,
            ClusterKeyring keyring,
            NetmapPublisher netmaps,
            RejectedRequestAuditor rejections,
            NodeJoinService admission) {
        this.fabric = fabric;
        this.keyring = keyring;
        this.netmaps = netmaps;
        this.rejections = rejections;
        this.admission = admission;
        requests = new RequestExecutor(fabric);
        tokens = new DefaultTokenIssuer(fabric, requests, keyring);
        nodes = new DefaultMembership(fabric, requests, admission);
        policy = new DefaultPolicyStore(fabric, requests);
        audit = new DefaultAuditLog(fabric, requests);
        ipam = new DefaultIpam(requests);
        configs = new DefaultConfigProvider(fabric, requests, keyring);
    }

    private static DefaultEmbeddedFabric of(FabricStateReplica fabric, Bytes sealingKey) {
        SecretCipher sealer = new SecretCipher(sealingKey.toArray());
        ClusterKeyring keyring =
                ClusterKeyring.tracking(fabric::view, view -> sealer, CertificateAuthority.NODE_CERT_LIFETIME);
        NetmapPublisher netmaps = NetmapPublisher.of(fabric, keyring);
        RejectedRequestAuditor rejections = new RejectedRequestAuditor();
        NodeJoinService admission = new NodeJoinService(
                fabric, keyring, netmaps, rejections, view -> sealingKey, fabric.clock(), /* presence= */ null);
        return new DefaultEmbeddedFabric(fabric, keyring, netmaps, rejections, admission);
    }

    /** Creates an in-memory cluster that uses the given clock, such as a fake clock in a test. */
    public static DefaultEmbeddedFabric inMemory(List<Prefix> pools, InstantSource clock) {
        return open(new InMemoryReplicatedLog(), pools, Bytes.of(SecretCipher.generateKey()), clock);
    }

    /**
     * Opens the cluster state stored in the given Raft log. Bootstraps a new cluster if none exists. Blocks until the
     * bootstrap commits or the existing state has been replicated from other members.
     *
     * @param pools the address pools of a new cluster; ignored if one exists
     * @param sealingKey the 32-byte key that encrypts the cluster's secrets; store it separately from the log
     * @throws io.wgfabric.api.CommandRejectedException if the pools are invalid
     * @throws io.wgfabric.protocol.internal.crypto.CryptoException if the sealing key does not match the existing cluster
     * @throws ReplicatedLogException if no quorum responds within {@link FabricStateReplica#TIMEOUT}
     */
    public static DefaultEmbeddedFabric open(
            ReplicatedLog log, List<Prefix> pools, Bytes sealingKey, InstantSource clock) {
        FabricStateReplica fabric = FabricStateReplica.open(log, clock);
        try {
            if (needsBootstrap(fabric)) {
                bootstrap(fabric, pools, sealingKey, clock);
            }
            return of(fabric, sealingKey);
        } catch (RuntimeException e) {
            fabric.close();
            throw e;
        }
    }

    /**
     * Returns whether the cluster still needs to be created. A quorum must confirm that it does not exist. Retries
     * while members connect.
     */
    private static boolean needsBootstrap(StateReplica fabric) {
        long deadline = System.nanoTime() + FabricStateReplica.TIMEOUT.toNanos();
        while (fabric.view().cluster().isEmpty()) {
            try {
                return fabric.freshView().toCompletableFuture().join().cluster().isEmpty();
            } catch (CompletionException e) {
                boolean noQuorum =
                        e.getCause() instanceof ReplicatedLogException logException && logException.isNoQuorum();
                if (!noQuorum || Thread.currentThread().isInterrupted() || System.nanoTime() - deadline > 0) {
                    throw unwrap(e);
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
        return false;
    }

    private static RuntimeException unwrap(CompletionException e) {
        return e.getCause() instanceof RuntimeException cause ? cause : e;
    }

    private static void bootstrap(StateReplica fabric, List<Prefix> pools, Bytes sealingKey, InstantSource clock) {
        ClusterId cluster = ClusterId.of(new SecureRandom().nextLong());
        OperatorCredential unusedCredential = OperatorCredential.generate();
        Operator admin =
                new Operator(unusedCredential.id(), "application", OperatorRole.ADMIN, unusedCredential.hash());
        Actor actor = Actor.system("bootstrap");
        SecretCipher cipher = new SecretCipher(sealingKey.toArray());
        Command command = ClusterKeyring.bootstrap(cluster, pools, cipher, admin, clock.instant());
        CommandOutcome outcome = await(fabric.submit(actor, new RequestId("bootstrap:" + cluster), command));
        if (outcome instanceof CommandOutcome.Rejected rejected
                && rejected.rejection().reason() == CommandRejection.Reason.ALREADY_BOOTSTRAPPED) {
            // Another member bootstrapped first, and its cluster has been replicated here.
            return;
        }
        outcome.orThrow();
    }

    private static CommandOutcome await(CompletionStage<CommandOutcome> stage) {
        try {
            return stage.toCompletableFuture().join();
        } catch (CompletionException e) {
            throw unwrap(e);
        }
    }

    @Override
    public Tenant tenant(String name) {
        return new DefaultTenant(fabric, requests, tokens, name);
    }

    @Override
    public void setAuthorizer(Authorizer authorizer) {
        fabric.setAuthorizer(attempt -> authorizer.allow(attempt).thenApply(allowed -> {
            if (!allowed) {
                String from = attempt.actor().remoteAddress();
                rejections.record(attempt.action(), CommandRejection.Reason.NOT_ALLOWED, from);
            }
            return allowed;
        }));
    }

    @Override
    public TokenIssuer tokens() {
        return tokens;
    }

    @Override
    public Ipam ipam() {
        return ipam;
    }

    @Override
    public ConfigProvider configs() {
        return configs;
    }

    @Override
    public Membership nodes() {
        return nodes;
    }

    @Override
    public UserDirectory users() {
        return new DefaultUserDirectory(requests, fabric::time);
    }

    @Override
    public PolicyStore policy() {
        return policy;
    }

    @Override
    public ServiceRegistry services() {
        return new DefaultServiceRegistry(requests);
    }

    @Override
    public AuditLog audit() {
        return audit;
    }

    @Override
    public ClusterId clusterId() {
        return keyring.cluster();
    }

    /** Returns the replica, which accepts any command. */
    public FabricStateReplica fabric() {
        return fabric;
    }

    /** Returns the service that handles join requests.  */
    public NodeJoinService admission() {
        return admission;
    }

    /**
     * Returns the revision of the configuration that this manager serves to an active node's agent. A change that does not
     * affect the node leaves it as it is. Reads the local state.
     */
    public Revision publishedRevision(NodeId node) {
        return netmaps.at(fabric.view(), node, StateVersion.NONE)
                .orElseThrow()
                .netmap()
                .revision();
    }

    public NetmapPublisher netmaps() {
        return netmaps;
    }

    public ClusterKeyring keyring() {
        return keyring;
    }

    /**
     * Returns the counters of rejected requests. They cover requests that never became commands. {@link
     * RejectedRequestAuditor#flush} writes them to the audit log.
     */
    public RejectedRequestAuditor rejections() {
        return rejections;
    }

    @Override
    public void close() {
        fabric.close();
    }
}
