package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.client.ConfigVerifier;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestPeer;

/** Fetches a node's signed configuration, verifies it as the node would, and prints it in wg-quick format. */
public final class ConfigExample {
    private ConfigExample() {}

    public static void main(String[] arguments) {
        try (Fabric fabric = InMemoryFabric.start()) {
            NodeId box = new TestPeer("box-1").join(fabric).id();
            Bytes pin = fabric.configs().caPin();
            String signed = fabric.configs().get("box-1").signedText();
            // The node needs only the pin, its own ID and the signed text.
            NodeConfig verified = new ConfigVerifier(pin, box).verify(signed);
            String file = verified.toWgQuick("/etc/wireguard/wg0.key");
            System.out.print(file.replaceAll("PublicKey = .*", "PublicKey = (random)"));
        }
    }
}
