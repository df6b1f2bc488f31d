package io.wgfabric.examples;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.ConfigVerifier;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.test.TestPeer;
import java.util.List;

/** Fetches a node's signed configuration, verifies it as the node would, and prints it in wg-quick format. */
public final class ConfigExample {
    private ConfigExample() {}

    public static void main(String[] arguments) {
        try (var fabric = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")))) {
            new TestPeer("db", Address.parse("192.0.2.7")).join(fabric);
            NodeId box = new TestPeer("box-1").join(fabric).id();
            Bytes pin = fabric.configs().caPin().toCompletableFuture().join();
            NodeConfig sent = fabric.configs().get(box).toCompletableFuture().join();
            // The node needs only the pin, its own ID and the signed text.
            NodeConfig verified = new ConfigVerifier(pin, box).verify(sent.signedText());
            String file = verified.toWgQuick("/etc/wireguard/wg0.key");
            System.out.print(file.replaceAll("PublicKey = .*", "PublicKey = (random)"));
        }
    }
}
