package io.wgfabric.cli.members;

import java.util.List;
import java.util.Optional;

/** The kinds of members of a cluster. {@link SampleCluster} has one node of each. */
enum MemberKind {
    MANAGER("m2", "role:manager"),
    PEER("web-1", "tag:web"),
    USERSPACE_PEER("billing", "tag:billing"),
    PLAIN_PEER("legacy", "tag:legacy"),
    TENANT_NODE("camera.acme", "tenant:acme"),
    REPLICA("orders-1", "tag:orders", "orders", "service:orders"),
    ROUTER("office", "tag:site"),
    GATEWAY("edge", "tag:edge"),
    DEVICE("kiosk", "tag:kiosk"),
    LAPTOP("laptop", "user:alice", "user:*"),
    PHONE("phone", "user:alice", "user:*"),
    WORKLOAD("ci-job", "tag:ci");

    /** The name with which the node joins. */
    final String node;

    private final String selectors;

    MemberKind(String node, String... selectors) {
        this.node = node;
        this.selectors = String.join(" ", selectors);
    }

    /** Returns the ways to refer to the node, other than by its name, ID or address. */
    List<String> selectors() {
        return List.of(selectors.split(" ", -1));
    }

    /** Returns the tag that the node has at first, if any. */
    Optional<String> tag() {
        return selectors().stream()
                .filter(selector -> selector.startsWith("tag:"))
                .map(selector -> selector.substring("tag:".length()))
                .findFirst();
    }
}
