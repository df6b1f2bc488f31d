package io.wgfabric.manager.server;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Actor;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.replica.OfflineReplica;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.InternalCommand.RecoverCluster;
import io.wgfabric.jgroups.OfflineLog;
import io.wgfabric.manager.server.DataFolder.Epoch;
import io.wgfabric.manager.server.DataFolder.Managers;
import io.wgfabric.manager.server.DataFolder.Recovering;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;

/**
 * Makes a new cluster out of one manager when a majority of the others is lost for good. There are four steps, each on
 * disk before the next and each harmless to repeat, so after a crash it is enough to run the recovery again: the folder
 * takes the next epoch, in which this manager cannot meet the old ones; the log gets this manager as its only voter;
 * the state begins the epoch and drops the others; the folder says that it is done. The log keeps all its entries, also
 * those that are not known to be committed: a majority may have acknowledged them.
 */
public final class Recovery implements AutoCloseable {
    /**
     * The longest wait for a probe. It is longer than a probe takes, so that only a name server that hangs is cut
     * short.
     */
    private static final long PROBE_SECONDS = 10;

    /**
     * The effect that a recovery would have.
     *
     * @param epoch the epoch that begins
     * @param revision the revision of the state that goes on
     * @param dropped the names and ids of the managers that are removed
     * @param hasVote whether this manager had a vote; one without a vote may lack much
     * @param begun whether a recovery was begun before and not finished
     */
    public record Plan(
            ClusterId cluster,
            NodeName survivor,
            NodeId node,
            long epoch,
            Revision revision,
            List<String> dropped,
            boolean hasVote,
            boolean begun) {}

    private final DataFolder folder;
    private final Environment environment;
    private final Settings settings;
    private final NodeStore.Identity identity;
    private final FabricView stored;
    private final Plan plan;

    private Recovery(
            DataFolder folder,
            Environment environment,
            Settings settings,
            NodeStore.Identity identity,
            FabricView stored,
            Plan plan) {
        this.folder = folder;
        this.environment = environment;
        this.settings = settings;
        this.identity = identity;
        this.stored = stored;
        this.plan = plan;
    }

    /**
     * Opens the folder of a manager that does not run, and reads its state; changes nothing.
     *
     * @throws IOException if the manager runs, or cannot be the survivor; the message says why
     */
    public static Recovery open(Path data, Environment environment) throws IOException {
        DataFolder folder = DataFolder.open(data);
        try {
            Settings settings = folder.settings();
            NodeStore.Identity identity = folder.node().identity();
            if (!folder.hasLog()) {
                throw new IOException("the log of this manager is gone; recover on another, or restore a backup");
            }
            OfflineReplica replay = new OfflineReplica();
            boolean voter;
            try (OfflineLog log = stopped(folder, identity)) {
                log.replay(replay);
                voter = log.voters().contains(identity.node().text());
            }
            Plan plan = plan(folder.epoch(), replay.view(), identity.node(), voter);
            return new Recovery(folder, environment, settings, identity, replay.view(), plan);
        } catch (IOException | RuntimeException e) {
            folder.close();
            throw e;
        }
    }

    private static OfflineLog stopped(DataFolder folder, NodeStore.Identity identity) throws IOException {
        return OfflineLog.open(
                folder.raft(), identity.cluster().text(), identity.node().text());
    }

    private static Plan plan(Epoch epoch, FabricView view, NodeId self, boolean voter) throws IOException {
        Node node = view.node(self)
                .filter(found -> found.isManager() && found.isActive())
                .orElseThrow(() -> new IOException("by its state, at revision " + view.revision()
                        + ", this is no active manager of the cluster; recover on another, or restore a backup"));
        boolean begun = epoch.recovering() != null;
        return new Plan(
                view.cluster().orElseThrow().id(),
                node.name(),
                self,
                begun
                        ? epoch.number()
                        : Math.max(epoch.number(), view.stateVersion().epoch()) + 1,
                view.revision(),
                view.managers().stream()
                        .filter(other -> !other.id().equals(self))
                        .map(other -> other.name() + " (" + other.id() + ")")
                        .toList(),
                voter,
                begun);
    }

    public Plan plan() {
        return plan;
    }

    /**
     * Carries out the recovery.
     *
     * @param who the person, for the audit chain
     * @return the revision at which the new epoch begins
     * @throws IOException if another manager answers, or a step fails; then repeat it
     */
    public Revision carryOut(String who, String reason) throws IOException {
        requireSilence();
        begin(who, reason);
        isolate();
        Revision revision = decide();
        finish();
        return revision;
    }

    private void requireSilence() throws IOException {
        environment.progress().accept("asking the other managers whether they are there");
        List<String> answering = answering();
        if (!answering.isEmpty()) {
            throw new IOException("manager " + String.join(", ", answering) + " answers: while others live this would"
                    + " split the cluster; start those that you have, or stop them for good and repeat this");
        }
    }

    /** Returns the other managers that answer, by name and place. */
    private List<String> answering() throws IOException {
        SSLContext tls = managerTls();
        Map<String, CompletableFuture<Boolean>> asked = new LinkedHashMap<>();
        ExecutorService askers = Executors.newCachedThreadPool(task -> {
            Thread thread = new Thread(task, "fabric-probe");
            thread.setDaemon(true);
            return thread;
        });
        try {
            others().forEach((name, services) -> {
                HostPort api = HostPort.parse(services.api(), Settings.DEFAULT_PORT);
                HostPort replication = HostPort.parse(services.replication(), Settings.DEFAULT_REPLICATION_PORT);
                asked.put(name + " at " + api, CompletableFuture.supplyAsync(() -> Probe.proves(api, tls), askers));
                asked.put(
                        name + " at " + replication,
                        CompletableFuture.supplyAsync(() -> Probe.connects(replication), askers));
            });
            for (String known : folder.managers().replication()) {
                HostPort replication = HostPort.parse(known, Settings.DEFAULT_REPLICATION_PORT);
                asked.putIfAbsent(
                        "at " + replication, CompletableFuture.supplyAsync(() -> Probe.connects(replication), askers));
            }
            List<String> answering = new ArrayList<>();
            asked.forEach((who, answer) -> {
                if (isTrue(answer)) {
                    answering.add(who);
                }
            });
            return answering;
        } finally {
            askers.shutdownNow();
        }
    }

    private static boolean isTrue(CompletableFuture<Boolean> answer) {
        try {
            return answer.get(PROBE_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException | ExecutionException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        }
    }

    /** Returns the other managers by name, as the state has them. */
    private Map<String, ManagerServices> others() {
        Map<String, ManagerServices> others = new LinkedHashMap<>();
        for (Node node : stored.nodes()) {
            ManagerServices services = node.services();
            if (services != null && !node.id().equals(identity.node())) {
                others.put(node.name().text(), services);
            }
        }
        return others;
    }

    /** Returns a TLS context that shows this manager's certificate and believes managers of its cluster. */
    private SSLContext managerTls() throws IOException {
        Credentials credentials = Credentials.of(folder.node());
        return credentials.tls(new ClusterTrustManager(
                credentials::authorities, identity.cluster(), other -> other.role() == Role.MGMT, environment.clock()));
    }

    /** Stores the new epoch; from here on this manager starts in no other one. */
    void begin(String who, String reason) throws IOException {
        if (!plan.begun()) {
            folder.saveEpoch(new Epoch(plan.epoch(), true, new Recovering(who, reason)));
        }
    }

    void isolate() throws IOException {
        try (OfflineLog log = stopped(folder, identity)) {
            log.forceSingleVoter();
        }
    }

    Revision decide() throws IOException {
        Recovering recovering = Objects.requireNonNull(folder.epoch().recovering());
        ReplicatedFabric fabric = ReplicaPlace.open(
                identity.cluster(),
                plan.epoch(),
                identity.node(),
                settings,
                folder,
                Credentials.of(folder.node()),
                false,
                new OtherManagers(identity.node(), Managers.NONE),
                environment);
        try (fabric) {
            Decisions.submit(
                    fabric,
                    Actor.system(recovering.who()),
                    "recover:" + plan.epoch(),
                    new RecoverCluster(plan.epoch(), identity.node(), recovering.reason()));
            return fabric.view().revision();
        }
    }

    void finish() throws IOException {
        String own = settings.api().toString();
        folder.saveManagers(new Managers(List.of(), List.of(own)));
        folder.saveEpoch(new Epoch(plan.epoch(), true, null));
    }

    @Override
    public void close() throws IOException {
        folder.close();
    }
}
