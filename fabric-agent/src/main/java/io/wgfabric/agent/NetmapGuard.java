package io.wgfabric.agent;

import io.wgfabric.api.NodeId;
import io.wgfabric.api.Role;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapGapException;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import java.io.IOException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Admits the configurations that a node believes: those that its cluster signed and that are not older than the newest
 * it has seen, which is on the disk before it is used. So a configuration of an epoch that is over is refused for ever,
 * and a replay too. Thread-safe.
 */
public final class NetmapGuard {
    /**
     * The limit for the length of the deltas, in lengths of the full configuration before them; above it the node asks
     * for a new full one.
     */
    private static final int MAX_GROWTH = 2;

    private final NodeStore store;
    private final NodeId self;
    private final NetmapVerifier verifier;

    /** Nodes that began together do not all ask for a full configuration in the same moment. */
    private final double maxGrowth = MAX_GROWTH + ThreadLocalRandom.current().nextDouble();

    private volatile StateVersion seen;
    private volatile @Nullable VerifiedNetmap have;
    private volatile boolean needsFull;
    private final AtomicLong refused = new AtomicLong();

    /** The first generation of signing keys that is not retired; read from the stored configuration after a restart. */
    private volatile int signersFrom = 1;

    /**
     * @param self the node to which the store belongs
     * @throws IOException if what the node has seen cannot be read
     */
    public NetmapGuard(NodeStore store, NodeId self, NetmapVerifier verifier) throws IOException {
        this.store = store;
        this.self = self;
        this.verifier = verifier;
        seen = store.seen();
    }

    /** Returns the newest edition that was admitted; {@link StateVersion#NONE} before the first. */
    public StateVersion seen() {
        return seen;
    }

    /** Returns the configuration that the node has; null before the first. */
    @Nullable VerifiedNetmap have() {
        return have;
    }

    /**
     * Returns how many configurations were refused since this process started. Deltas that merely did not follow the
     * node's configuration are not counted.
     */
    long refused() {
        return refused.get();
    }

    /** Whether the node needs a full configuration: no delta follows the one that it has, or too many have. */
    boolean needsFull() {
        return needsFull;
    }

    /** Returns the query with which the node opens a stream, so that it is told no more than it lacks. */
    String query(boolean full) {
        VerifiedNetmap current = have;
        StateVersion newest = seen;
        if (newest.equals(StateVersion.NONE)) {
            return "";
        }
        String query = "?epoch=" + newest.epoch() + "&revision=" + newest.revision();
        if (current == null || !current.stateVersion().equals(newest) || needsFull || full) {
            return query;
        }
        return query + "&signer=" + current.signer();
    }

    /**
     * Takes the configuration that the node has stored, as far as it is good, whatever it has seen since: the tunnels
     * come up with it.
     *
     * @throws CryptoException if nothing of it is to be believed
     */
    synchronized NetmapVerifier.RestoreResult restore(SignedNetmap stored) {
        NetmapVerifier.RestoreResult restored = store.takeOver(stored)
                .map(verified -> new NetmapVerifier.RestoreResult(
                        verified, stored.deltas().size(), null))
                .orElseGet(() -> verifier.restore(stored));
        VerifiedNetmap verified = restored.verified();
        requireMine(verified.netmap());
        store.keepNetmap(new SignedNetmap(stored.base(), stored.deltas().subList(0, restored.deltas())));
        have = verified;
        if (seen.isBefore(verified.stateVersion())) {
            seen = verified.stateVersion();
        }
        signersFrom = Math.max(signersFrom, verified.netmap().minSignerGeneration());
        return restored;
    }

    /**
     * Believes the authorities that a configuration names, after the configuration itself is stored: one under an
     * authority that is retired would bring up no tunnels after a restart. A manager's process believes what the state
     * says, and needs not be told.
     */
    private void follow(Netmap netmap) throws IOException {
        TrustBundle next = netmap.authorities() == null ? null : verifier.trustBundleAfter(netmap);
        if (next != null && store.identity().role() == Role.PEER && !next.equals(store.authorities())) {
            store.believe(next);
        }
    }

    /** Verifies and stores a full configuration in compact form, as {@link #admit(SignedNetmap)} does. */
    public Netmap admit(String compact) throws IOException {
        return admit(SignedNetmap.of(compact));
    }

    /**
     * Verifies a configuration and stores it.
     *
     * @throws CryptoException if it is not to be believed, or older than what was seen; the message says why
     * @throws IOException if it cannot be stored; then it was not admitted
     */
    public synchronized Netmap admit(SignedNetmap signed) throws IOException {
        VerifiedNetmap offered;
        try {
            offered = verifier.verify(signed, signersFrom);
            requireMine(offered.netmap());
            requireNotOlder(offered.stateVersion());
        } catch (CryptoException e) {
            refused.incrementAndGet();
            throw e;
        }
        store.saveNetmap(signed, offered.stateVersion());
        have = offered;
        seen = offered.stateVersion();
        needsFull = false;
        follow(offered.netmap());
        signersFrom = Math.max(signersFrom, offered.netmap().minSignerGeneration());
        return offered.netmap();
    }

    /**
     * Refuses a configuration of another node. Only full ones are checked, since a delta does not change whose it is.
     */
    private void requireMine(Netmap netmap) {
        if (!netmap.isFor(self)) {
            throw new CryptoException("the configuration was signed for another node of this cluster");
        }
    }

    private void requireNotOlder(StateVersion offered) {
        if (offered.epoch() < seen.epoch()) {
            throw new CryptoException(offered + " is of an epoch that is over: the cluster was recovered as epoch "
                    + seen.epoch() + "; stop the managers that were left behind");
        }
        if (offered.isBefore(seen)) {
            throw new CryptoException(offered + " is older than " + seen);
        }
    }

    /**
     * Verifies a delta, applies it to what the node has, and stores it.
     *
     * @param line {@link io.wgfabric.core.netmap.SignedDelta#line}
     * @throws CryptoException if it is not to be believed, or leads to nothing newer; the message says why
     * @throws NetmapGapException if it does not lead on from what the node has: it needs a full one
     * @throws IOException if it cannot be stored; then it was not admitted
     */
    public synchronized Netmap admitDelta(String line) throws IOException {
        VerifiedNetmap current = have;
        if (current == null || current.stateVersion().isBefore(seen)) {
            needsFull = true;
            throw new NetmapGapException("the node has no configuration that a delta could follow");
        }
        VerifiedNetmap next;
        try {
            next = verifier.applyDelta(current, line, signersFrom);
        } catch (NetmapGapException e) {
            needsFull = true;
            throw e;
        } catch (CryptoException e) {
            refused.incrementAndGet();
            throw e;
        }
        store.appendDelta(line);
        have = next;
        seen = next.stateVersion();
        needsFull = store.growth() > maxGrowth;
        return next.netmap();
    }
}
