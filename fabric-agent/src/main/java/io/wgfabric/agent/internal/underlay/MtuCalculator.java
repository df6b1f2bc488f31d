package io.wgfabric.agent.internal.underlay;

import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.NodeEndpoints;
import java.net.NetworkInterface;
import java.net.SocketException;

/** Computes the overlay MTU from the MTUs of this host's underlay interfaces. */
public final class MtuCalculator {
    /** The per-packet overhead of WireGuard over IPv6, in bytes: 40 for IPv6, 8 for UDP and 32 for WireGuard. */
    private static final int OVERHEAD = 80;

    private MtuCalculator() {}

    /** Returns the MTU for a node's interfaces: the configured value, reduced to fit the underlay links. */
    public static int mtu(int configured, NodeEndpoints endpoints) {
        int mtu = configured;
        for (Address address : endpoints.addresses()) {
            int link = linkMtu(address);
            mtu = link > 0 ? clamp(mtu, link) : mtu;
        }
        return mtu;
    }

    /** Returns the MTU of the interface with this address. Returns 0 if the interface is missing or being removed. */
    private static int linkMtu(Address address) {
        try {
            NetworkInterface link = NetworkInterface.getByInetAddress(address.toInetAddress());
            return link == null ? 0 : link.getMTU();
        } catch (SocketException e) {
            return 0;
        }
    }

    static int clamp(int mtu, int link) {
        return Math.max(MeshSettings.MIN_MTU, Math.min(mtu, link - OVERHEAD));
    }
}
