package io.wgfabric.protocol.internal.system;

import static io.wgfabric.protocol.internal.system.UdpPortAvailabilityChecker.isFree;

import io.wgfabric.api.nodes.NodeEndpoints;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The UDP ports of a node's two WireGuard interfaces. Immutable.
 *
 * @param main the port of the main interface, 1 to 65535
 * @param spare a different port, for the interface that carries traffic during a key rotation
 */
public record WireGuardPorts(int main, int spare) {
    public static final WireGuardPorts DEFAULT = new WireGuardPorts(51_820, 51_821);

    /** The first alternative to the default. The ports below it are left to gateways and other WireGuard servers. */
    private static final int FIRST_FALLBACK = 51_830;

    private static final int FALLBACK_PAIRS = 50;
    private static final int MAX_PORT = 65_535;

    public WireGuardPorts {
        if (Math.min(main, spare) < 1 || Math.max(main, spare) > MAX_PORT) {
            throw new IllegalArgumentException("port must be between 1 and 65535");
        }
        if (main == spare) {
            throw new IllegalArgumentException("the WireGuard port and --spare-port must differ");
        }
    }

    /** Returns the given ports, with defaults for those that are null. The spare port is next to the main port. */
    public static WireGuardPorts of(@Nullable Integer main, @Nullable Integer spare) {
        int port = Objects.requireNonNullElse(main, DEFAULT.main);
        return new WireGuardPorts(port, Objects.requireNonNullElse(spare, port == MAX_PORT ? port - 1 : port + 1));
    }

    public static WireGuardPorts of(NodeEndpoints endpoints) {
        return new WireGuardPorts(endpoints.mainPort(), endpoints.sparePort());
    }

    /**
     * Chooses the ports of a new node: the requested ones, else the defaults, or the first free pair from 51830 if
     * another program uses those. The caller must still check that the result is free.
     *
     * @param onFallback receives a message for the user if the defaults are replaced
     */
    public static WireGuardPorts choose(
            @Nullable Integer main, @Nullable Integer spare, String interfaceName, Consumer<String> onFallback) {
        WireGuardPorts preferred = of(main, spare);
        // If the interface exists, the ports belong to a node that is already set up, and the setup must fail.
        if (main != null || preferred.areFree() || hasInterface(interfaceName)) {
            return preferred;
        }
        Optional<WireGuardPorts> fallback = IntStream.iterate(FIRST_FALLBACK, port -> port + 2)
                .limit(FALLBACK_PAIRS)
                .filter(port -> spare == null || port != spare)
                .mapToObj(port -> of(port, spare))
                .filter(WireGuardPorts::areFree)
                .findFirst();
        int taken = isFree(preferred.main) ? preferred.spare : preferred.main;
        fallback.ifPresent(ports -> onFallback.accept("UDP port " + taken + " is in use, so this node uses ports "
                + ports + "; allow them in your firewall"));
        return fallback.orElse(preferred);
    }

    private boolean areFree() {
        return isFree(main) && isFree(spare);
    }

    private static boolean hasInterface(String name) {
        try {
            return NetworkInterface.getByName(name) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    public boolean contains(int port) {
        return port == main || port == spare;
    }

    /** Returns a copy of the endpoints with these ports. */
    public NodeEndpoints applyTo(NodeEndpoints endpoints) {
        return new NodeEndpoints(endpoints.addresses(), main, spare, endpoints.reflexive());
    }

    @Override
    public String toString() {
        return main + " and " + spare;
    }
}
