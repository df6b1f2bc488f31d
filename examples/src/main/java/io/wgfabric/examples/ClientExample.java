package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.client.FabricClient;
import java.nio.file.Path;

/** Lists the nodes of a running cluster. The argument is an operator credential file. */
public final class ClientExample {
    private ClientExample() {}

    public static void main(String[] arguments) {
        try (Fabric fabric = FabricClient.open(Path.of(arguments[0]))) {
            fabric.nodes().list().forEach(node -> System.out.println(node.name() + " " + node.addresses()));
        }
    }
}
