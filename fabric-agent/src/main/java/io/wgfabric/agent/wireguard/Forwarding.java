package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Prefix;
import io.wgfabric.core.access.FlowEndpoint;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets this node forward between its peers, and to networks behind it that an operator has approved, and nothing else:
 * what comes in through the fabric's interfaces goes out of them again to the pools and to the networks behind other
 * nodes, or out of another one to the networks behind this node; what comes in by another interface of a host that did
 * not forward before is only what answers it. Packets to a network behind this node carry this host's own address there
 * (masquerading), so that the network needs no route back. Level-triggered, on the thread that reconciles.
 *
 * <p>IPv4 forwards for each interface that packets come in by. IPv6 has a switch of that kind from Linux 6.17 on
 * ({@code force_forwarding}); before, only the one for the whole host counts, and that also ends the acceptance of
 * router advertisements (RFC 4861 section 6.2.2) unless each interface says 2. So there it is switched on only together
 * with a firewall rule that keeps everybody else's packets from being forwarded.
 */
public final class Forwarding {
    private static final Logger LOGGER = System.getLogger(Forwarding.class.getName());
    private static final String TABLE = "wgfabric";

    /**
     * The mark of the rule that keeps other packets from being forwarded, where the whole host forwards only because an
     * agent said so.
     */
    private static final String OPENED = "for the fabric alone: ";

    private final Set<String> interfaces;
    private final Path v4;
    private final Path v6;
    private final Firewall firewall;
    private final Set<String> said = new TreeSet<>();
    private final Memory memory;
    private boolean withdrawn;
    private boolean forwards;
    private @Nullable Set<String> opened;

    /** Remembers, beyond the end of this process, that this whole host forwards a family for the fabric alone. */
    public interface Memory {
        /** Returns {@code ipv4}, {@code ipv6} or both; nothing after a start of the machine. */
        Set<String> opened() throws IOException;

        void opened(Set<String> families) throws IOException;
    }

    /**
     * The forwarding that a node does.
     *
     * @param relays whether it forwards between other nodes
     * @param pools the addresses of all nodes
     * @param own the networks behind this node; with a /0 it leads to the internet
     * @param others the networks behind other nodes, to which it forwards if it relays
     */
    public record Duty(boolean relays, List<Prefix> pools, List<Prefix> own, List<Prefix> others) {
        /** No forwarding at all. */
        public static final Duty NONE = new Duty(false, List.of(), List.of(), List.of());

        public Duty {
            pools = List.copyOf(pools);
            own = List.copyOf(own);
            others = List.copyOf(others);
        }

        /**
         * Returns this duty without the parts that this machine does not offer itself.
         *
         * @param offered networks; a pool among them stands for what goes between other nodes
         */
        public Duty within(List<Prefix> offered) {
            return new Duty(
                    relays && pools.stream().anyMatch(offered::contains),
                    pools,
                    own.stream().filter(offered::contains).toList(),
                    others);
        }

        public boolean isNone() {
            return !relays && own.isEmpty();
        }
    }

    /** @param interfaces the interfaces of both planes, whether they exist or not */
    public Forwarding(Set<String> interfaces, Memory memory, Firewall firewall) {
        this(interfaces, memory, Path.of("/proc/sys/net"), firewall);
    }

    /** @param settings the folder of the kernel's settings */
    Forwarding(Set<String> interfaces, Memory memory, Path settings, Firewall firewall) {
        this.memory = memory;
        this.firewall = firewall;
        this.interfaces = new TreeSet<>(interfaces);
        v4 = settings.resolve("ipv4/conf");
        v6 = settings.resolve("ipv6/conf");
    }

    /**
     * Puts the forwarding into force, and compares it with what is there: other programs load their own rules and take
     * these away with all the rest. What an agent of this host has switched on is switched off again, also after a
     * restart; what the host forwarded before is let alone.
     */
    public void set(Duty duty) {
        try {
            if (!duty.isNone()) {
                withdrawn = false;
                allow(duty);
            } else if (!withdrawn) {
                withdraw();
                withdrawn = true;
            }
        } catch (IOException | TunnelException e) {
            sayOnce("this node cannot forward between others: " + e.getMessage());
        }
    }

    /** Returns the rules that are there and are ours; empty if there are none. */
    private String found() {
        String rules = firewall.read(TABLE);
        return interfaces.stream().anyMatch(name -> rules.contains('"' + name + '"')) ? rules : "";
    }

    /** Returns the families that the whole host forwards only because an agent said so; the rules tell it too. */
    private Set<String> opened(String found) throws IOException {
        Set<String> families = new TreeSet<>(memory.opened());
        Stream.of("ipv4", "ipv6")
                .filter(family -> found.contains(OPENED + family))
                .forEach(families::add);
        return families;
    }

    /** Remembers the families that the whole host forwards for the fabric, before it does so. */
    private void open(Set<String> families) throws IOException {
        if (!families.equals(opened == null ? memory.opened() : opened)) {
            memory.opened(families);
        }
        opened = Set.copyOf(families);
    }

    private void allow(Duty duty) throws IOException {
        Set<String> families = new TreeSet<>(opened == null ? opened(found()) : opened);
        boolean answers6 = duty.own().stream().anyMatch(network -> !network.isV4());
        boolean answers4 = duty.own().stream().anyMatch(Prefix::isV4);
        if (isOff(v6.resolve("all/forwarding")) && (answers6 || lacksSwitch())) {
            families.add("ipv6");
        }
        if (isOff(v4.resolve("all/forwarding")) && answers4) {
            families.add("ipv4");
        }
        open(families);
        boolean guarded = guard(rules(duty, families));
        if (!guarded && !duty.relays()) {
            return;
        }
        forwards = true;
        switchOnInterfaces();
        if (!guarded) {
            return;
        }
        if (families.contains("ipv6")) {
            keepAdvertisements();
            switchOn(v6.resolve("all/forwarding"));
        }
        if (families.contains("ipv4")) {
            switchOn(v4.resolve("all/forwarding"));
        }
    }

    private boolean guard(String rules) {
        if (!Firewall.isInstalled()) {
            sayOnce("without nft (package nftables) this node forwards to all that its routes know, IPv6 not at all"
                    + " where the kernel is older than 6.17, and nothing to networks behind it");
        }
        return firewall.keep(TABLE, rules).isEmpty();
    }

    /**
     * Lets the fabric's interfaces forward. Where the whole host forwards IPv6, an interface's switch changes nothing,
     * and a container may not write it.
     */
    void switchOnInterfaces() throws IOException {
        for (String name : interfaces) {
            switchOn(v4.resolve(name).resolve("forwarding"));
            if (isOff(v6.resolve("all/forwarding"))) {
                switchOn(v6.resolve(name).resolve("force_forwarding"));
            }
        }
    }

    /** Whether the interfaces that exist have no switch of their own for IPv6. */
    private boolean lacksSwitch() {
        return interfaces.stream()
                .map(v6::resolve)
                .anyMatch(conf -> Files.exists(conf) && !Files.exists(conf.resolve("force_forwarding")));
    }

    /**
     * Returns the rules of the table.
     *
     * @param opened the families that the whole host forwards only because an agent said so
     */
    String rules(Duty duty, Set<String> opened) {
        String names = interfaces.stream().map(name -> '"' + name + '"').collect(Collectors.joining(", ", "{ ", " }"));
        StringBuilder rules = new StringBuilder(1024);
        rules.append("  chain forward {\n");
        rules.append("    type filter hook forward priority filter; policy accept;\n");
        for (boolean v4 : new boolean[] {true, false}) {
            String family = v4 ? "ipv4" : "ipv6";
            String from = "    iifname " + names + " meta nfproto " + family;
            rules.append(from).append(" oifname ").append(names);
            rules.append(relayed(duty, v4)).append(" drop\n");
            rules.append(from).append(" oifname != ").append(names);
            rules.append(behind(duty, v4)).append(" drop\n");
            if (opened.contains(family)) {
                rules.append("    iifname != ")
                        .append(names)
                        .append(" meta nfproto ")
                        .append(family);
                rules.append(" ct state != { established, related } drop comment \"");
                rules.append(OPENED).append(family).append("\"\n");
            }
        }
        rules.append("  }\n");
        if (!duty.own().isEmpty()) {
            rules.append("  chain leaving {\n    type nat hook postrouting priority srcnat; policy accept;\n");
            for (boolean v4 : new boolean[] {true, false}) {
                String nodes = set(duty.pools().stream(), v4);
                String networks = set(duty.own().stream(), v4);
                if (!nodes.isEmpty() && !networks.isEmpty()) {
                    String family = v4 ? " ip" : " ip6";
                    rules.append("    oifname != ")
                            .append(names)
                            .append(family)
                            .append(" saddr ")
                            .append(nodes);
                    rules.append(isExit(duty, v4) ? "" : family + " daddr " + networks);
                    rules.append(" masquerade\n");
                }
            }
            rules.append("  }\n");
        }
        return rules.toString();
    }

    /** Returns the condition for dropping packets that would leave by the fabric's interfaces again. */
    private static String relayed(Duty duty, boolean v4) {
        String allowed = duty.relays() ? set(Stream.concat(duty.pools().stream(), duty.others().stream()), v4) : "";
        return allowed.isEmpty() ? "" : (v4 ? " ip" : " ip6") + " daddr != " + allowed;
    }

    /** Returns the condition for dropping packets that would leave by other interfaces. */
    private static String behind(Duty duty, boolean v4) {
        String daddr = (v4 ? " ip" : " ip6") + " daddr ";
        String named = set(duty.own().stream().filter(network -> network.length() > 0), v4);
        String none = named.isEmpty() ? "" : daddr + "!= " + named;
        return isExit(duty, v4) ? none + daddr + set(FlowEndpoint.NON_INTERNET_PREFIXES.stream(), v4) : none;
    }

    private static boolean isExit(Duty duty, boolean v4) {
        return duty.own().stream().anyMatch(network -> network.length() == 0 && network.isV4() == v4);
    }

    /** Returns the prefixes of one family as a set of nft, in which no two overlap; empty for none. */
    private static String set(Stream<Prefix> prefixes, boolean v4) {
        String inside = Prefix.outermost(
                        prefixes.filter(prefix -> prefix.isV4() == v4).toList())
                .stream()
                .map(Prefix::toString)
                .collect(Collectors.joining(", "));
        return inside.isEmpty() ? "" : "{ " + inside + " }";
    }

    /** Lets an interface that takes router advertisements go on to take them when the host forwards. */
    private void keepAdvertisements() throws IOException {
        try (var all = Files.list(v6)) {
            for (Path conf : all.toList()) {
                Path accepts = conf.resolve("accept_ra");
                if (Files.exists(accepts) && Files.readString(accepts).strip().equals("1")) {
                    Files.writeString(accepts, "2");
                }
            }
        }
    }

    private void withdraw() throws IOException {
        String found = found();
        Set<String> families = opened(found);
        if (found.isEmpty() && families.isEmpty() && !forwards) {
            return;
        }
        forwards = false;
        for (String name : interfaces) {
            switchOff(v4.resolve(name).resolve("forwarding"));
            switchOff(v6.resolve(name).resolve("force_forwarding"));
        }
        if (families.contains("ipv6")) {
            switchOff(v6.resolve("all/forwarding"));
        }
        if (families.contains("ipv4")) {
            switchOff(v4.resolve("all/forwarding"));
        }
        open(Set.of());
        if (!found.isEmpty()) {
            firewall.drop(TABLE);
        }
    }

    private static boolean isOff(Path setting) throws IOException {
        return Files.exists(setting) && Files.readString(setting).strip().equals("0");
    }

    private static void switchOn(Path setting) throws IOException {
        if (isOff(setting)) {
            Files.writeString(setting, "1");
        }
    }

    private static void switchOff(Path setting) throws IOException {
        if (Files.exists(setting) && !isOff(setting)) {
            Files.writeString(setting, "0");
        }
    }

    private void sayOnce(String line) {
        if (said.add(line)) {
            LOGGER.log(Level.WARNING, line);
        }
    }
}
