package io.wgfabric.manager.server;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a manager; {@code settings.json} in its data folder.
 *
 * @param name the node's name
 * @param advertise the host or address by which others reach this manager
 * @param advertisedPort the REST port as others see it
 * @param bind the address to listen at
 * @param port the port of the REST interface, TCP
 * @param replicationPort the port between managers, TCP
 * @param wireguardPort the port of the main plane, UDP
 * @param sparePort the port of the spare plane, UDP
 * @param stunPort the port where this manager tells clients which address they come from, UDP; 0 for none
 * @param interfaceName the interface of the main plane
 * @param tunnel whether this manager takes part in the mesh; needs the right to make interfaces
 * @param sealingKey the file that opens the cluster's secrets; null for {@code sealing.key} in the data folder
 */
public record Settings(
        String name,
        String advertise,
        int advertisedPort,
        String bind,
        int port,
        int replicationPort,
        int wireguardPort,
        int sparePort,
        int stunPort,
        String interfaceName,
        boolean tunnel,
        @Nullable String sealingKey) {
    public static final int DEFAULT_PORT = 7443;
    public static final int DEFAULT_REPLICATION_PORT = 7800;
    public static final int DEFAULT_WIREGUARD_PORT = 51820;
    public static final String DEFAULT_BIND = "0.0.0.0";
    public static final String DEFAULT_INTERFACE = "wgf0";

    public Settings {
        checkPort(advertisedPort);
        checkPort(port);
        checkPort(replicationPort);
        checkPort(wireguardPort);
        checkPort(sparePort);
        if (stunPort != 0) {
            checkPort(stunPort);
        }
        if (port == replicationPort) {
            throw new IllegalArgumentException("the REST port and the replication port must differ");
        }
        if (wireguardPort == sparePort) {
            throw new IllegalArgumentException("the ports of the two WireGuard planes must differ");
        }
        if (stunPort == wireguardPort || stunPort == sparePort) {
            throw new IllegalArgumentException("the STUN port and those of WireGuard must differ");
        }
    }

    /** Makes settings with the sealing key in the data folder. */
    public Settings(
            String name,
            String advertise,
            int advertisedPort,
            String bind,
            int port,
            int replicationPort,
            int wireguardPort,
            int sparePort,
            int stunPort,
            String interfaceName,
            boolean tunnel) {
        this(
                name,
                advertise,
                advertisedPort,
                bind,
                port,
                replicationPort,
                wireguardPort,
                sparePort,
                stunPort,
                interfaceName,
                tunnel,
                null);
    }

    /** Returns these settings with the sealing key in another file. */
    public Settings withSealingKey(Path file) {
        return new Settings(
                name,
                advertise,
                advertisedPort,
                bind,
                port,
                replicationPort,
                wireguardPort,
                sparePort,
                stunPort,
                interfaceName,
                tunnel,
                file.toAbsolutePath().normalize().toString());
    }

    /** Returns where others reach its REST interface. */
    HostPort api() {
        return new HostPort(advertise, advertisedPort);
    }

    /** Returns where this machine itself reaches the REST interface, whatever its address is for others. */
    public HostPort local() {
        return new HostPort(bind.equals(DEFAULT_BIND) || bind.equals("::") ? "127.0.0.1" : bind, port);
    }

    private static void checkPort(int port) {
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException("a port lies between 1 and 65535, not " + port);
        }
    }
}
