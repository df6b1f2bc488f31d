package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.netns.LinkFaultInjector;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Knows which machines of a cluster have a manager now, and changes that as an operator does. Thread-safe. */
final class Quorum {
    final FabricCluster fabric;
    final LinkFaultInjector links = new LinkFaultInjector();
    private final List<FabricNode> members = new CopyOnWriteArrayList<>();

    Quorum(FabricCluster fabric) {
        this.fabric = fabric;
    }

    /** Starts this many managers, each on the next machine. */
    void found(int managers) {
        FabricNode first = free().get(0);
        first.launch(null, "--pool", "10.64.0.0/12", "--pool6", "none");
        first.awaitReady();
        members.add(first);
        free().subList(0, managers - 1).forEach(this::join);
    }

    /** Lets a manager join on a machine where none runs; returns once it has a vote. */
    void join(FabricNode host) {
        host.launch(JoinToken.of(
                fabric.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "mgmt", "uses", 1))));
        host.awaitReady();
        members.add(host);
    }

    /** Removes a manager from the cluster, whether it runs or not. */
    void remove(FabricNode host) {
        String id = fabric.restClient()
                .sendWithRetry("GET", "/v1/nodes/" + host.name(), null)
                .path("id")
                .asString();
        fabric.restClient().sendWithRetry("DELETE", "/v1/nodes/" + id, null);
        members.remove(host);
    }

    /** Waits until a manager answers: it listens only once a majority has confirmed its state. */
    void awaitServing(FabricNode host) {
        host.awaitReady();
        Await.until(
                host + " answers",
                () -> fabric.restClient()
                                .send(host, "GET", "/healthz", "-", null)
                                .status()
                        == 200);
    }

    /** Returns the leader, as the first manager names it that answers. */
    Optional<FabricNode> leader() {
        String name = fabric.restClient().get("/v1/status").at("/leader/name").asString("");
        return members.stream().filter(each -> each.name().equals(name)).findFirst();
    }

    /** Waits for a leader, and returns that or a follower. */
    FabricNode victim(boolean leads) {
        FabricNode leader = Await.value("a leader", this::leader);
        return members.stream()
                .filter(each -> (each == leader) == leads)
                .findFirst()
                .orElseThrow();
    }

    List<FabricNode> members() {
        return List.copyOf(members);
    }

    /** Returns the machines without a manager. */
    List<FabricNode> free() {
        return fabric.managers().stream()
                .filter(host -> !members.contains(host))
                .toList();
    }
}
