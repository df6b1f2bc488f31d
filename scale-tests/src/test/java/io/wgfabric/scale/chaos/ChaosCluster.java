package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.RestClient;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** The set of managers in a chaos test. Supports adding and removing managers. Thread-safe. */
final class ChaosCluster {
    private static final String POOL = "10.64.0.0/12";

    final ClusterDriver fabric;
    final LinkFaultInjector linkFaults = new LinkFaultInjector();
    private final List<NodeDriver> members = new CopyOnWriteArrayList<>();

    private volatile Consumer<NodeDriver> onJoined = host -> {};

    ChaosCluster(ClusterDriver fabric) {
        this.fabric = fabric;
    }

    /** Sets what happens to each new manager once it is ready, before anything else can affect it. */
    void onJoined(Consumer<NodeDriver> listener) {
        onJoined = listener;
    }

    void bootstrap(int managers) {
        NodeDriver first = spareHosts().get(0);
        first.launch(null, "--pool", POOL, "--pool6", "none");
        first.awaitReady();
        onJoined.accept(first);
        members.add(first);
        spareHosts().subList(0, managers - 1).forEach(this::join);
    }

    /** Joins a new manager on an unused host and waits until it is a Raft voter. */
    void join(NodeDriver host) {
        host.launch(JoinToken.of(
                fabric.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "mgmt", "uses", 1))));
        host.awaitReady();
        onJoined.accept(host);
        members.add(host);
    }

    /** Keeps the clients away from a manager. */
    void withdraw(NodeDriver host) {
        members.remove(host);
    }

    /** Returns once a majority has stored a new entry, and with it all earlier ones. */
    void commitWrite() {
        fabric.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "peer"));
    }

    /** Removes a manager from the cluster, whether or not it is running. */
    void remove(NodeDriver host) {
        String id = fabric.restClient()
                .sendWithRetry("GET", "/v1/nodes/" + host.name(), null)
                .path("id")
                .asString();
        fabric.restClient().sendWithRetry("DELETE", "/v1/nodes/" + id, null);
        members.remove(host);
    }

    /** Waits until a manager serves requests. It listens only after a quorum has confirmed its state. */
    void awaitServing(NodeDriver host) {
        host.awaitReady();
        RestClient client = fabric.restClient();
        Await.until(
                host + " to pass its health check",
                () -> client.send(host, "GET", "/healthz", "-", null).status() == 200);
    }

    /** Returns the leader according to the first manager that responds. */
    Optional<NodeDriver> leader() {
        String name = fabric.restClient().get("/v1/status").at("/leader/name").asString("");
        return members.stream().filter(member -> member.name().equals(name)).findFirst();
    }

    /** Waits for a leader, then returns the leader or a follower. */
    NodeDriver selectVictim(boolean selectLeader) {
        NodeDriver leader = Await.value("a leader to be elected", this::leader);
        return members.stream()
                .filter(member -> (member == leader) == selectLeader)
                .findFirst()
                .orElseThrow();
    }

    List<NodeDriver> members() {
        return List.copyOf(members);
    }

    List<NodeDriver> spareHosts() {
        return fabric.managers().stream()
                .filter(host -> !members.contains(host))
                .toList();
    }
}
