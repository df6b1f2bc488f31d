package io.wgfabric.scale.bench;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;

/** Configures WireGuard without an agent, as the baseline of a benchmark. */
final class ManualWireGuard {
    static final int PORT = 51_900;
    private static final String INTERFACE = "wgh0";

    private ManualWireGuard() {}

    /** Creates a WireGuard interface on a host and returns its public key. */
    static String createInterface(NamespaceNetwork network, NamespaceTestHost host, Address address) {
        if (network.kernelHasWireGuard()) {
            host.runChecked("ip", "link", "add", INTERFACE, "type", "wireguard");
        } else {
            host.runChecked("wireguard-go", INTERFACE);
        }
        String keyFile =
                network.directory().resolve(host.name() + "-manual.key").toString();
        host.runChecked("sh", "-c", "umask 077; wg genkey >\"$0\"", keyFile);
        host.runChecked("wg", "set", INTERFACE, "listen-port", Integer.toString(PORT), "private-key", keyFile);
        host.runChecked("ip", "addr", "add", address + "/24", "dev", INTERFACE);
        host.runChecked("ip", "link", "set", INTERFACE, "mtu", Integer.toString(Netmap.DEFAULT_MTU), "up");
        return host.runChecked("wg", "show", INTERFACE, "public-key").out().strip();
    }

    static void addPeer(NamespaceTestHost host, String publicKey, Address address, NamespaceTestHost peerHost) {
        String endpoint = peerHost.address() + ":" + PORT;
        host.runChecked(
                "wg", "set", INTERFACE, "peer", publicKey, "allowed-ips", address + "/32", "endpoint", endpoint);
    }
}
