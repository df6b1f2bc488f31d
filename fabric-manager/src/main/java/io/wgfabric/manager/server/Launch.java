package io.wgfabric.manager.server;

import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.wire.JoinResponse;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Starts a manager in one of three ways: it founds a cluster, joins one, or was a manager before. If that fails, all
 * that was opened is closed; the folder is removed too, but only if no cluster knows this manager.
 */
final class Launch {
    private static final Logger LOGGER = System.getLogger(Launch.class.getName());

    private Launch() {}

    static FabricServer init(Path data, Settings settings, List<Prefix> pools, Environment environment)
            throws IOException {
        Reachable place = check(settings, environment);
        DataFolder folder = DataFolder.create(data);
        ReplicatedFabric fabric = null;
        HalfMade halfMade = HalfMade.watch(folder);
        try {
            Founding founding = Founding.prepare(pools, environment);
            Credentials credentials = founding.credentials();
            Path keyFile = folder.sealingKey(settings);
            SealingKeyFile key = SealingKeyFile.create(keyFile, founding.sealingKey(), environment.passphrase());
            folder.madeKey(keyFile);
            folder.saveEpoch(new DataFolder.Epoch(1, true, null));
            Reachable reachable = place.withKey(key.managerKey().publicKey());
            OtherManagers others = new OtherManagers(founding.self(), DataFolder.Managers.NONE);
            fabric = ReplicaPlace.open(
                    founding.cluster(),
                    folder.epoch().number(),
                    founding.self(),
                    settings,
                    folder,
                    credentials,
                    true,
                    others,
                    environment);
            founding.decide(fabric, folder.node(), settings, reachable);
            folder.saveOperator(founding.operatorFile(reachable.services().api()));
            folder.saveSettings(settings);
            return FabricServer.serve(folder, settings, reachable, others, fabric, environment, key, credentials);
        } catch (IOException | RuntimeException e) {
            undo(folder, fabric, true);
            throw e;
        } finally {
            halfMade.close();
        }
    }

    static FabricServer join(
            Path data, Settings settings, String token, List<HostPort> managers, Environment environment)
            throws IOException {
        Reachable place = check(settings, environment);
        DataFolder folder = DataFolder.create(data);
        SealingKeyFile key;
        Reachable reachable;
        try {
            Path keyFile = folder.sealingKey(settings);
            key = SealingKeyFile.joining(keyFile, environment.passphrase());
            folder.madeKey(keyFile);
            reachable = place.withKey(key.managerKey().publicKey());
            JoinResponse answer =
                    JoinClient.join(folder.node(), plan(settings, token, managers, reachable), environment.progress());
            Bytes sealingKey = answer.sealingKey();
            if (sealingKey == null) {
                throw new ControlException(403, "untrusted", "the manager's answer has no sealing key");
            }
            key.replace(sealingKey.toArray());
            Netmap joined = folder.configuration(environment.clock());
            folder.saveEpoch(new DataFolder.Epoch(joined.epoch(), false, null));
            // All managers are stored from the first moment, since this one may be left behind before it hears of them
            // in another way.
            folder.saveManagers(new DataFolder.Managers(answer.replication(), joined.managerApis()));
            folder.saveSettings(settings);
        } catch (ControlException e) {
            // If no answer came, the cluster may have admitted this node; a repeat then continues from the folder.
            undo(folder, null, e.hadNoEffect() && !folder.node().hasJoined());
            throw e;
        } catch (IOException | RuntimeException e) {
            // Once the cluster has admitted this node, its identity and keys are nowhere else.
            undo(folder, null, !folder.node().hasJoined());
            throw e;
        }
        return resume(folder, settings, reachable, environment, key, true);
    }

    private static JoinClient.JoinOptions plan(
            Settings settings, String token, List<HostPort> managers, Reachable reachable) {
        return new JoinClient.JoinOptions(
                token,
                Role.MGMT,
                new NodeName(settings.name()),
                settings.tunnel() ? settings.interfaceName() : null,
                settings.wireguardPort(),
                settings.sparePort(),
                settings.advertise(),
                reachable.services(),
                managers.stream().map(HostPort::toString).toList());
    }

    static FabricServer run(Path data, Settings settings, List<HostPort> managers, Environment environment)
            throws IOException {
        // The WireGuard ports are not checked: this manager's own interfaces may still have them from its last run.
        ServerPorts.checkOwn(settings, environment.front());
        DataFolder folder = DataFolder.open(data);
        SealingKeyFile key;
        Reachable place;
        try {
            Settings before = folder.settings();
            if (!settings.name().equals(before.name())
                    || !settings.interfaceName().equals(before.interfaceName())) {
                throw new IOException("a manager keeps the name and the interface that it joined with: " + before.name()
                        + ", " + before.interfaceName());
            }
            requireNoTwin(folder, before, environment);
            key = SealingKeyFile.open(folder.sealingKey(settings), environment.passphrase());
            if (!settings.equals(before)) {
                folder.saveSettings(settings);
            }
            List<HostPort> others = managers.stream()
                    .filter(each -> !each.equals(settings.api()))
                    .toList();
            if (!others.isEmpty()) {
                folder.saveManagers(folder.managers().told(others, settings.replicationPort()));
            }
            place = Reachable.await(settings, environment.level(), environment.progress());
        } catch (IOException | RuntimeException e) {
            undo(folder, null, false);
            throw e;
        }
        return resume(folder, settings, place.withKey(key.managerKey().publicKey()), environment, key, false);
    }

    /**
     * Requires that no other manager runs with this identity: each of the two would acknowledge entries that the other
     * does not have.
     */
    private static void requireNoTwin(DataFolder folder, Settings before, Environment environment) throws IOException {
        NodeStore.Identity identity = folder.node().identity();
        Credentials credentials = Credentials.of(folder.node());
        HostPort api = before.api();
        ClusterTrustManager itself = new ClusterTrustManager(
                credentials::authorities,
                identity.cluster(),
                other -> other.node().equals(identity.node()),
                environment.clock());
        if (Probe.proves(api, credentials.tls(itself))) {
            throw new IOException("this manager runs already, at " + api + ": " + folder.root()
                    + " is a copy of its folder, and a copy must not run; join with a new --data and a new token");
        }
    }

    /** Checks that this machine has what the settings ask for, and returns where a manager with them is reached. */
    static Reachable check(Settings settings, Environment environment) throws IOException {
        ServerPorts.check(settings, environment.front());
        if (settings.tunnel()) {
            environment.mesh().check(settings);
        }
        return Reachable.of(settings, environment.level());
    }

    /** Starts a manager from a complete folder; returns once a majority has confirmed the state here. */
    private static FabricServer resume(
            DataFolder folder,
            Settings settings,
            Reachable reachable,
            Environment environment,
            SealingKeyFile key,
            boolean untilVoter)
            throws IOException {
        ReplicatedFabric fabric = null;
        try {
            NodeStore.Identity identity = folder.node().identity();
            DataFolder.Epoch epoch = folder.epoch();
            requireWhole(folder, epoch);
            Credentials credentials = Credentials.of(folder.node());
            OtherManagers others = others(folder, identity.node(), environment.clock());
            fabric = ReplicaPlace.open(
                    identity.cluster(),
                    epoch.number(),
                    identity.node(),
                    settings,
                    folder,
                    credentials,
                    false,
                    others,
                    environment);
            if (!epoch.begun()) {
                folder.saveEpoch(epoch.withLog());
            }
            Runnable renewal = renewal(folder, credentials, fabric, key, environment);
            renewal.run();
            Restoration.await(
                    fabric,
                    identity.node(),
                    others,
                    MembershipQuestion.of(folder, credentials, fabric),
                    renewal,
                    environment.progress());
            FabricServer server =
                    FabricServer.serve(folder, settings, reachable, others, fabric, environment, key, credentials);
            if (untilVoter) {
                try {
                    Restoration.awaitVote(fabric, identity.node(), environment.progress());
                } catch (IOException | RuntimeException e) {
                    server.close();
                    throw e;
                }
            }
            return server;
        } catch (IOException | RuntimeException e) {
            undo(folder, fabric, false);
            throw e;
        }
    }

    /** Returns the other managers, with their names from the stored configuration. */
    private static OtherManagers others(DataFolder folder, NodeId self, InstantSource clock) throws IOException {
        OtherManagers others = new OtherManagers(self, folder.managers());
        try {
            others.name(folder.configuration(clock));
        } catch (CryptoException e) {
            LOGGER.log(Level.WARNING, "the stored configuration cannot be verified: {0}", e.getMessage());
        }
        return others;
    }

    /**
     * Requires that the folder is complete: a manager that has acknowledged entries must not come back without them
     * under its old id.
     */
    private static void requireWhole(DataFolder folder, DataFolder.Epoch epoch) throws IOException {
        if (epoch.recovering() != null) {
            throw new IOException("a recovery to epoch " + epoch.number() + " was begun in " + folder.root()
                    + " and not finished; finish it: fabric server recover --data " + folder.root() + " --yes");
        }
        if (epoch.begun() && !folder.hasLog()) {
            throw new IOException("the log of this manager is gone from " + folder.root()
                    + ", and others rely on what was in it; on another manager 'fabric node remove' this one, then"
                    + " remove the folder and join again with a new token");
        }
    }

    /**
     * Returns a task that renews this manager's certificate. The others admit no expired one, and the state that is
     * stored here is enough for a new one.
     */
    private static Runnable renewal(
            DataFolder folder,
            Credentials credentials,
            ReplicatedFabric fabric,
            SealingKeyFile key,
            Environment environment)
            throws IOException {
        CertificateKeeper keeper = new CertificateKeeper(folder.node(), credentials, fabric.clock());
        AtomicBoolean said = new AtomicBoolean();
        SealingKeeper sealing = new SealingKeeper(key, folder.node().identity().node());
        return () -> {
            FabricView view = fabric.view();
            if (view.cluster().isEmpty()) {
                return;
            }
            try {
                keeper.look(view, ClusterKeyring.open(view, sealing.sealerOf(view), environment.certificateLife()));
            } catch (CryptoException e) {
                LOGGER.log(
                        said.getAndSet(true) ? Level.DEBUG : Level.WARNING,
                        "the certificate of this manager is not looked after yet: {0}",
                        e.getMessage());
            }
        };
    }

    /** @param discard whether the folder is removed too */
    static void undo(DataFolder folder, @Nullable ReplicatedFabric fabric, boolean discard) throws IOException {
        // An interrupt has ended the start, and must not end the wait for the log's threads too.
        boolean interrupted = Thread.interrupted();
        try (folder) {
            if (fabric != null) {
                fabric.close();
            }
            if (discard) {
                folder.discard();
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
