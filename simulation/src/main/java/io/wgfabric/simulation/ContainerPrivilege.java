package io.wgfabric.simulation;

import java.util.Locale;

/** The additional privileges granted to a node's container. */
public enum ContainerPrivilege {
    /**
     * Selects the container privileges automatically. Uses {@link #PRIVILEGED} if Docker allows it; otherwise reports a
     * fallback to {@link #NET_ADMIN}.
     */
    AUTO,
    PRIVILEGED,
    /** Grants the NET_ADMIN capability and {@code /dev/net/tun}, which is all that a node needs. */
    NET_ADMIN;

    public static ContainerPrivilege parse(String text) {
        for (ContainerPrivilege privilege : values()) {
            if (privilege.toString().equals(text)) {
                return privilege;
            }
        }
        throw new IllegalArgumentException("invalid privilege '" + text + "': must be auto, privileged or net-admin");
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
