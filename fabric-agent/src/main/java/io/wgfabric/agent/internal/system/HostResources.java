package io.wgfabric.agent.internal.system;

import java.math.BigInteger;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names and numbers of everything that a node creates on its host, outside its data directory. The code that
 * creates, diagnoses or removes such a resource takes its name from here. Names derive from the node's main interface,
 * because a host can run several nodes. All nodes share the routing tables and rule priorities.
 *
 * @param mainInterface the name of the main WireGuard interface, such as {@code wgf0}
 */
public record HostResources(String mainInterface) {
    /** The start of the name of every nftables table and configuration file, and the comment of every iptables rule. */
    public static final String MARKER = "wgfabric";

    /** The suffix of the copy of an nftables table. A copy exists only while the agent that owns it runs. */
    public static final String TABLE_COPY_SUFFIX = "_held";

    /** The routing table for overlay prefixes. It avoids wg-quick's tables (from 51820) and Tailscale's (52). */
    public static final int OVERLAY_ROUTING_TABLE = 5181;

    /** The routing table for default routes through an exit node. */
    public static final int EXIT_ROUTING_TABLE = 5182;

    /** The packet mark that keeps a packet out of the overlay although its destination is behind another node. */
    public static final String BYPASS_MARK = "0x77676662";

    private static final int MAX_INTERFACE_NAME = 15;
    private static final Pattern TRAILING_NUMBER = Pattern.compile("[0-9]+$");

    /** The nftables tables of a node. */
    public enum Table {
        PACKET_FILTER("inet", ""),
        LEAK_GUARD("inet", "out_"),
        FORWARDING("inet", "forward_"),
        PORT_SHARING("inet", "ports_"),
        DNS_REDIRECT("inet", "dns_"),
        HOST_DNS("inet", "hostdns_"),
        FIRST_PACKET_QUEUE("netdev", "queue_");

        private final String family;
        private final String infix;

        Table(String family, String infix) {
            this.family = family;
            this.infix = infix;
        }

        public String family() {
            return family;
        }
    }

    /** The priorities of the policy routing rules. The first group precedes strongSwan (220) and Tailscale (5210). */
    public enum RulePriority {
        WIREGUARD_BYPASS(181),
        LOCAL_ADDRESSES(182),
        OVERLAY_SOURCE(183),
        HOST_BYPASS(184),
        LOCAL_ROUTES(185),
        OVERLAY_LOOKUP(186),
        OVERLAY_END(189),
        EXIT_BYPASS(5180),
        EXIT_LOCAL_ROUTES(5181),
        EXIT_LOOKUP(5182),
        EXIT_END(5183);

        private final int number;

        RulePriority(int number) {
            this.number = number;
        }

        public int number() {
            return number;
        }

        public static boolean includes(int number) {
            for (RulePriority priority : values()) {
                if (priority.number == number) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Returns whether an nftables table belongs to any node. */
    public static boolean isAgentTable(String name) {
        return name.startsWith(MARKER + "_");
    }

    /** Returns the name of an nftables table, without its family. */
    public String table(Table table) {
        return MARKER + "_" + table.infix + mainInterface;
    }

    /** Returns the names of all nftables tables that the node can have, without their copies. */
    public Set<String> tables() {
        Set<String> names = new TreeSet<>();
        for (Table table : Table.values()) {
            names.add(table(table));
        }
        return names;
    }

    /**
     * Returns the WireGuard interface that carries traffic during key rotation. Its name increments the main name's
     * trailing number ({@code wgf0}, {@code wgf1}), or appends 1 if there is none.
     */
    public String spareInterface() {
        Matcher number = TRAILING_NUMBER.matcher(mainInterface);
        if (!number.find()) {
            return mainInterface + "1";
        }
        String incremented = new BigInteger(number.group()).add(BigInteger.ONE).toString();
        String zeros = "0".repeat(Math.max(0, number.group().length() - incremented.length()));
        return mainInterface.substring(0, number.start()) + zeros + incremented;
    }

    /** Returns the WireGuard interface on which a gateway serves devices. */
    public String deviceInterface() {
        // Leave room for a spare interface name, although the device interface never has a spare.
        return mainInterface.substring(0, Math.min(mainInterface.length(), MAX_INTERFACE_NAME - 2)) + "d";
    }

    /** Returns the end of a veth pair at which packets wait for their peer to be configured. */
    public String queueEntrance() {
        return queueInterface("-q0");
    }

    /** Returns the other end of the {@link #queueEntrance}. */
    public String queueExit() {
        return queueInterface("-q1");
    }

    private String queueInterface(String suffix) {
        String name = mainInterface + suffix;
        return name.substring(Math.max(0, name.length() - MAX_INTERFACE_NAME));
    }

    /** Returns the first of two interfaces that exist only while a WireGuard implementation is tested. */
    public String conformanceInterface() {
        return String.format(Locale.ROOT, "wgc%08x-0", mainInterface.hashCode());
    }

    /** Returns the WireGuard interfaces that lead to other nodes: the main and the spare one. */
    public Set<String> meshInterfaces() {
        return Set.of(mainInterface, spareInterface());
    }

    /** Returns the {@link #meshInterfaces} and the {@link #deviceInterface}. */
    public Set<String> wireGuardInterfaces() {
        Set<String> names = new TreeSet<>(meshInterfaces());
        names.add(deviceInterface());
        return names;
    }

    /** Returns all interfaces that a running node can have. */
    public Set<String> interfaces() {
        Set<String> names = new TreeSet<>(wireGuardInterfaces());
        names.add(queueEntrance());
        names.add(queueExit());
        return names;
    }

    /** Returns the name of the resolvconf record. Debian's resolvconf and openresolv sort it before physical interfaces. */
    public String resolvconfRecord() {
        return "tun0." + mainInterface;
    }

    /** Returns the file with the split DNS rule for NetworkManager's dnsmasq. */
    public Path dnsmasqFile() {
        return Path.of("/etc/NetworkManager/dnsmasq.d", MARKER + "-" + mainInterface + ".conf");
    }
}
