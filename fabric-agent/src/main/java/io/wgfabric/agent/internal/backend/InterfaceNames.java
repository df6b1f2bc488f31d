package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.system.HostResources;
import java.util.regex.Pattern;

/**
 * The validated names of a node's main and spare WireGuard interfaces. As in {@code wg-quick}, a name has at most 15
 * letters, digits and {@code _ = + . -}.
 */
record InterfaceNames(String main, String spare) {
    private static final Pattern VALID_NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_=+.-]{0,14}");

    static InterfaceNames of(String main) {
        String spare = new HostResources(main).spareInterface();
        for (String name : new String[] {main, spare}) {
            if (!VALID_NAME.matcher(name).matches()) {
                throw new IllegalArgumentException(
                        "invalid interface name '" + name + "': must be 1 to 15 letters, digits or _ = + . -");
            }
        }
        return new InterfaceNames(main, spare);
    }
}
