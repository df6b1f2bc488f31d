package io.wgfabric.core;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Authorizer;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.OperatorCredential;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.log.InProcessLog;
import io.wgfabric.core.log.Log;
import io.wgfabric.core.log.LogException;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.manager.NetmapPublisher;
import io.wgfabric.core.manager.RefusalLedger;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.state.Levels;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;

/**
 * A fabric inside an application: tokens, addresses, membership, configuration and audit, with no HTTP and no root.
 * Thread-safe.
 */
public final class EmbeddedFabric implements AutoCloseable {
    private static final long RETRY_NANOS = 50_000_000;

    private final ReplicatedFabric fabric;
    private final ClusterKeyring keyring;
    private final NetmapPublisher netmaps;
    private final RefusalLedger refusals;
    private final TokenIssuer tokens;
    private final Admission admission;

    /** Puts a fabric together from the parts of a manager. Applications get theirs from that manager, or from {@link #inMemory}. */
    public EmbeddedFabric(
            ReplicatedFabric fabric,
            ClusterKeyring keyring,
            NetmapPublisher netmaps,
            RefusalLedger refusals,
            Admission admission) {
        this.fabric = fabric;
        this.keyring = keyring;
        this.netmaps = netmaps;
        this.refusals = refusals;
        this.admission = admission;
        tokens = new TokenIssuer(fabric, keyring);
    }

    private static EmbeddedFabric of(ReplicatedFabric fabric, Bytes sealingKey) {
        Sealer sealer = new Sealer(sealingKey.toArray());
        ClusterKeyring keyring = ClusterKeyring.follow(fabric::view, view -> sealer, CertificateAuthority.NODE_LIFE);
        NetmapPublisher netmaps = new NetmapPublisher(keyring::signer);
        RefusalLedger refusals = new RefusalLedger();
        return new EmbeddedFabric(
                fabric,
                keyring,
                netmaps,
                refusals,
                new Admission(fabric, keyring, netmaps, refusals, view -> sealingKey, fabric.clock(), node -> false));
    }

    /** Makes a new fabric that lives as long as this process. */
    public static EmbeddedFabric inMemory(List<Prefix> pools) {
        return inMemory(pools, InstantSource.system());
    }

    /**
     * Makes a new fabric that lives as long as this process, with a clock of the caller's, such as one that a test
     * sets.
     */
    public static EmbeddedFabric inMemory(List<Prefix> pools, InstantSource clock) {
        return open(new InProcessLog(), pools, Bytes.of(Sealer.generateKey()), clock);
    }

    /**
     * Opens the fabric on a log of your own; makes a new one if nobody has founded one on it. It blocks until the log has decided,
     * and where the fabric is on other members, until it has come from them.
     *
     * @param pools the address pools of a new fabric; not looked at if there is one already
     * @param sealingKey 32 bytes that open the fabric's secrets; keep them apart from the log
     * @throws io.wgfabric.api.RejectedException if the pools cannot be
     * @throws io.wgfabric.core.crypto.CryptoException if it is not the sealing key of the fabric on this log
     * @throws LogException if no majority of the log's members answers within {@link ReplicatedFabric#TIMEOUT}
     */
    public static EmbeddedFabric open(Log log, List<Prefix> pools, Bytes sealingKey, InstantSource clock) {
        ReplicatedFabric fabric = ReplicatedFabric.open(log, clock);
        try {
            if (isNew(fabric)) {
                bootstrap(fabric, pools, sealingKey, clock);
            }
            return of(fabric, sealingKey);
        } catch (RuntimeException e) {
            fabric.close();
            throw e;
        }
    }

    /**
     * Whether nobody has founded a fabric on the log. The other members are asked too: one that has just been started
     * has nothing yet, and needs a moment to meet them.
     */
    private static boolean isNew(Fabric fabric) {
        long end = System.nanoTime() + ReplicatedFabric.TIMEOUT.toNanos();
        while (fabric.view().cluster().isEmpty()) {
            try {
                return fabric.freshView().toCompletableFuture().join().cluster().isEmpty();
            } catch (CompletionException e) {
                boolean alone = e.getCause() instanceof LogException refused && refused.isWithoutMajority();
                if (!alone || Thread.currentThread().isInterrupted() || System.nanoTime() - end > 0) {
                    throw cause(e);
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
        return false;
    }

    private static RuntimeException cause(CompletionException e) {
        return e.getCause() instanceof RuntimeException cause ? cause : e;
    }

    private static void bootstrap(Fabric fabric, List<Prefix> pools, Bytes sealingKey, InstantSource clock) {
        ClusterId cluster = ClusterId.of(new SecureRandom().nextLong());
        OperatorCredential nobody = OperatorCredential.generate();
        Operator admin = new Operator(nobody.id(), "application", Operator.AccessLevel.ADMIN, nobody.hash());
        try {
            Outcome founded = fabric.submit(
                            Actor.system("bootstrap"),
                            new RequestId("bootstrap:" + cluster),
                            ClusterKeyring.bootstrap(
                                    cluster, pools, new Sealer(sealingKey.toArray()), admin, clock.instant()))
                    .toCompletableFuture()
                    .join();
            if (founded instanceof Outcome.Rejected rejected
                    && rejected.rejection().reason() == Rejection.Reason.ALREADY_BOOTSTRAPPED) {
                // Another member was faster, and its fabric is here by now.
                return;
            }
            founded.orThrow();
            // Other members that are there already must have the same version; later the application decides.
            fabric.submit(
                            Actor.system("bootstrap"),
                            new RequestId("level:" + cluster),
                            new InternalCommand.RaiseLevel(Levels.NEWEST))
                    .toCompletableFuture()
                    .join()
                    .orThrow();
        } catch (CompletionException e) {
            throw cause(e);
        }
    }

    /** Returns the fabric itself: commands, views and events. */
    public Fabric fabric() {
        return fabric;
    }

    /**
     * Returns the tenant of this name; it comes into being with its first token.
     *
     * @throws IllegalArgumentException unless the name is 1 to 56 characters of {@code A-Z a-z 0-9 . _ -}
     */
    public Tenant tenant(String name) {
        return new Tenant(fabric, tokens, name);
    }

    /** Asks the application's rights about changes from now on. Refusals are counted in {@link #refusals}. */
    public void ask(Authorizer rights) {
        fabric.ask(attempt -> rights.allow(attempt).thenApply(allowed -> {
            if (!allowed) {
                refusals.record(
                        attempt.action(),
                        Rejection.Reason.NOT_ALLOWED,
                        attempt.actor().from());
            }
            return allowed;
        }));
    }

    /** Returns the issuer that issues join tokens. */
    public TokenIssuer tokens() {
        return tokens;
    }

    /** Returns the admission of nodes that join with a token. */
    public Admission admission() {
        return admission;
    }

    /** Returns the publisher of the signed configuration that nodes get. */
    public NetmapPublisher netmaps() {
        return netmaps;
    }

    public ClusterKeyring keyring() {
        return keyring;
    }

    /**
     * Returns the counts of what was refused before it became a command; {@link RefusalLedger#flush} puts them into the
     * audit chain.
     */
    public RefusalLedger refusals() {
        return refusals;
    }

    @Override
    public void close() {
        fabric.close();
    }
}
