package io.wgfabric.examples;

import io.wgfabric.manager.client.FabricClient;
import java.io.IOException;
import java.nio.file.Path;

/** Lists the nodes of a running cluster. The argument is an operator credential file. */
public final class ClientExample {
    private ClientExample() {}

    public static void main(String[] arguments) throws IOException {
        FabricClient client = FabricClient.open(Path.of(arguments[0]));
        client.listNodes().value().forEach(node -> System.out.println(node.name() + " " + node.addresses()));
    }
}
