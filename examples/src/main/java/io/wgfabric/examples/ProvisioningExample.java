package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.manager.EmbeddedManager;
import java.nio.file.Path;

/** Runs a manager, prepares the cluster for a database and its clients, and prints the changes until it is stopped. */
public final class ProvisioningExample {
    private ProvisioningExample() {}

    public static void main(String[] arguments) {
        Fabric fabric = EmbeddedManager.builder(Path.of("data")).start().as("shop");

        fabric.audit().watch(batch -> batch.events().forEach(System.out::println));
        fabric.ipam().reserve("db", "10.120.0.50");
        fabric.policy().update(policy -> policy.allow("tag:web", "node:db", "tcp/5432"));

        var database = fabric.tokens().issue(token -> token.name("db"));
        var servers = fabric.tokens().issue(token -> token.uses(3).tags("web"));
        System.out.println(database.joinCommand());
        System.out.println(servers.joinCommand());
    }
}
