package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.api.Address;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.netmap.Netmap;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The networks that this machine is in without the fabric, as they were at the last look. One thread at a time looks;
 * any thread may read.
 */
final class LocalNetworks {
    private static final Logger LOGGER = System.getLogger(LocalNetworks.class.getName());
    private static final Path IPV4 = Path.of("/proc/sys/net/ipv4/conf");
    private static final Path IPV6 = Path.of("/proc/sys/net/ipv6/conf");

    /** The number of nodes for which the kernel is asked at once where their packets go. */
    private static final int AT_ONCE = 4;

    private final @Nullable String interfaceName;
    private volatile Set<Prefix> attached = Set.of();
    private volatile Set<Prefix> lines = Set.of();
    private boolean toldOfIpv6;
    private String strays = "";
    private int turn;
    private List<HostNetworks.Overlap> overlaps = List.of();

    /**
     * @param interfaceName the interface of the fabric; null for a node without one, for which there is nothing to look
     *     at
     */
    LocalNetworks(@Nullable String interfaceName) {
        this.interfaceName = interfaceName;
    }

    /** Logs once if packets to other nodes do not go into the fabric. A few nodes have their turn in each call. */
    void lookForStrays(Netmap netmap, NodeId self) {
        List<Netmap.Member> all = netmap.agents();
        Set<NodeId> asked = new HashSet<>(Set.of(self));
        turn += strays.isEmpty() ? AT_ONCE : 0;
        for (int i = 0; i < Math.min(AT_ONCE, all.size()); i++) {
            asked.add(all.get(Math.floorMod(turn + i, all.size())).id());
        }
        String now = isHere()
                ? HostNetworks.strays(netmap.filterMembers(member -> asked.contains(member.id())), self)
                        .orElse("")
                : "";
        if (!now.isEmpty() && !now.equals(strays)) {
            LOGGER.log(Level.WARNING, now);
        }
        strays = now;
    }

    /** Looks at the networks, and logs each overlap with the pools once, since either may have come later. */
    void look(List<Prefix> pools) {
        if (interfaceName == null) {
            return;
        }
        Set<String> own = Tunnels.allInterfaces(interfaceName);
        List<HostNetworks.Attached> found = HostNetworks.attached();
        attached = HostNetworks.networks(found, own);
        lines = HostNetworks.lines(found, own);
        List<HostNetworks.Overlap> now = HostNetworks.overlaps(pools, found, own);
        for (String line : HostNetworks.news(overlaps, now)) {
            LOGGER.log(Level.WARNING, line);
        }
        overlaps = now;
    }

    /** Whether the fabric's interface is one of this host's; not with a tunnel of the application's own. */
    boolean isHere() {
        return interfaceName != null && Files.exists(IPV4.resolve(interfaceName));
    }

    /** Returns the part of the desired network that this host can have now: IPv6 may be switched off, also later. */
    DesiredNetwork usable(DesiredNetwork desired) {
        boolean wanted = !desired.addresses().stream().allMatch(Address::isV4);
        boolean lacking =
                wanted && interfaceName != null && HostNetworks.lacksIpv6(IPV6, Tunnels.allInterfaces(interfaceName));
        if (lacking && !toldOfIpv6) {
            LOGGER.log(
                    Level.WARNING,
                    "IPv6 is switched off on this host (net.ipv6.conf.default.disable_ipv6): it is in the fabric over IPv4"
                            + " alone");
        }
        toldOfIpv6 = lacking;
        return lacking ? desired.withoutIpv6() : desired;
    }

    /** Returns the addresses at which others may find this machine now, without the fabric's own. */
    Set<Address> addresses() {
        Set<String> own = interfaceName == null ? Set.of() : Tunnels.allInterfaces(interfaceName);
        return HostNetworks.attached().stream()
                .filter(each -> !own.contains(each.interfaceName()))
                .map(HostNetworks.Attached::address)
                .collect(Collectors.toUnmodifiableSet());
    }

    Set<Prefix> attached() {
        return attached;
    }

    /** Returns the attached networks that are no tunnel's. */
    Set<Prefix> lines() {
        return lines;
    }
}
