package io.wgfabric.cli.migration;

import static io.wgfabric.cli.migration.MigrationPlan.NO_LINE;
import static io.wgfabric.cli.migration.MigrationPlan.join;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.devices.ServerImport.ImportedPeer;
import io.wgfabric.api.internal.net.AddressRanges;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.cli.migration.WgQuickFile.Section;
import io.wgfabric.cli.migration.WgQuickFile.Setting;
import io.wgfabric.core.internal.state.AddressAllocator.AddressPool;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A WireGuard server in the terms of the cluster.
 *
 * @param addresses the server's tunnel addresses, at most one per family
 * @param pools the subnets that contain the server and its clients
 * @param host the name that clients connect to, if the file records it
 */
record ServerConfig(
        Bytes privateKey,
        int port,
        List<Address> addresses,
        List<Prefix> pools,
        @Nullable String host,
        List<Client> clients) {
    private static final Pattern HOST_COMMENT = Pattern.compile("# ENDPOINT ([a-z0-9][a-z0-9.-]{0,252})");

    /** A peer and the line of its section. */
    record Client(int line, ImportedPeer peer) {}

    /**
     * Interprets a file, and adds to the plan whatever is not taken over as it is, except for the hooks.
     *
     * @param running the interface that serves the file, whose settings take precedence; null if there is none
     * @param explicitAddresses replace the addresses of the file and the interface, unless empty
     * @throws IllegalArgumentException if the file does not describe a server with clients
     */
    static ServerConfig read(
            WgQuickFile file,
            @Nullable RunningServer running,
            List<AddressWithPrefix> explicitAddresses,
            MigrationPlan plan) {
        Section section = file.server();
        Section effective = running == null ? section : running.config().server();
        Bytes key =
                effective.value("PrivateKey", WgQuickFile::parseKey).orElseThrow(() -> missing("PrivateKey", "add it"));
        int port = effective
                .value("ListenPort", WgQuickFile::parseNumber)
                .filter(number -> number > 0)
                .orElseThrow(() -> missing("ListenPort", "check that it configures a server, not a client"));
        plan.imports(lineOf(section, "PrivateKey"), "server key " + publicKey(key));
        plan.imports(lineOf(section, "ListenPort"), "UDP port " + port);
        reportUnusedSettings(file, plan);

        PeerSectionReader peers = new PeerSectionReader(file, running, publicKey(key), plan);
        List<Address> addresses = new ArrayList<>();
        List<Prefix> pools = new ArrayList<>();
        addressLines(section, running, explicitAddresses, plan).forEach((own, line) -> {
            Prefix pool = poolFor(own, peers.hostAddresses());
            if (AddressRanges.NON_ROUTABLE.stream().anyMatch(pool::overlaps)) {
                plan.skip(line, "address " + own + ", which is not routable");
                return;
            }
            pools.add(pool);
            if (addresses.stream().anyMatch(other -> other.isV4() == pool.isV4())) {
                plan.imports(line, "pool " + pool);
                plan.warn(line, "address " + own.address() + " is not imported: a gateway has one per address family");
            } else {
                addresses.add(own.address());
                plan.imports(line, "gateway address " + own.address() + " in pool " + pool);
            }
            if (!AddressRanges.isPrivate(pool)) {
                plan.change(
                        line,
                        pool + " is not private: all nodes will route it to the gateway,"
                                + " which does not forward connections from the internet to it");
            }
        });
        if (addresses.isEmpty()) {
            throw missing("Address", "specify the server's tunnel address, e.g. --address 10.8.0.1/24");
        }
        String host = section.commentsAbove().stream()
                .map(HOST_COMMENT::matcher)
                .filter(Matcher::matches)
                .map(match -> match.group(1))
                .findFirst()
                .orElse(null);
        List<Prefix> outermost = Prefix.outermost(pools);
        return new ServerConfig(
                key,
                port,
                List.copyOf(addresses),
                outermost,
                host,
                peers.read(outermost, addresses, mtu(section, plan)));
    }

    private static Map<AddressWithPrefix, Integer> addressLines(
            Section section, @Nullable RunningServer running, List<AddressWithPrefix> explicit, MigrationPlan plan) {
        Map<AddressWithPrefix, Integer> lines = new LinkedHashMap<>();
        for (Setting setting : section.all("Address")) {
            if (setting.line() <= section.commentsAbove().size()) {
                if (running != null || !explicit.isEmpty()) {
                    continue;
                }
                plan.imports(setting.line(), "Address from a comment; --address overrides it");
            }
            setting.parseList(AddressWithPrefix::parse).forEach(address -> lines.putIfAbsent(address, setting.line()));
        }
        List<AddressWithPrefix> effective = explicit.isEmpty() && running != null ? running.addresses() : explicit;
        if (!effective.isEmpty()) {
            lines.forEach((address, line) -> {
                if (!effective.contains(address)) {
                    plan.skip(line, "address " + address + "; the server uses " + join(effective));
                }
            });
            lines.keySet().retainAll(effective);
            effective.forEach(address -> lines.putIfAbsent(address, NO_LINE));
        }
        return lines;
    }

    /** Returns the server's subnet. If no pool can have its size, returns one that includes the nearby clients. */
    private static Prefix poolFor(AddressWithPrefix own, List<Address> clients) {
        Address address = own.address();
        if (AddressPool.hasValidSize(own.subnet())) {
            return own.subnet();
        }
        Prefix largest = Prefix.of(address, address.isV4() ? 16 : 48);
        List<Address> nearby = clients.stream().filter(largest::contains).toList();
        return IntStream.iterate(address.isV4() ? 24 : 64, length -> length > largest.length(), length -> length - 1)
                .mapToObj(length -> Prefix.of(address, length))
                .filter(pool -> nearby.stream().allMatch(AddressPool.of(pool)::contains))
                .findFirst()
                .orElse(largest);
    }

    private static @Nullable Integer mtu(Section section, MigrationPlan plan) {
        Setting setting =
                section.last("MTU").filter(mtu -> !mtu.value().isEmpty()).orElse(null);
        if (setting == null) {
            return null;
        }
        int requested = setting.parse(WgQuickFile::parseNumber);
        int mtu = requested == 0
                ? Netmap.DEFAULT_MTU
                : Math.max(DeviceTunnelOptions.MIN_MTU, Math.min(requested, Netmap.DEFAULT_MTU));
        if (mtu == requested) {
            plan.imports(setting.line(), "MTU " + mtu);
        } else {
            plan.change(setting.line(), "MTU " + requested + " becomes " + mtu);
        }
        return mtu == Netmap.DEFAULT_MTU ? null : mtu;
    }

    private static void reportUnusedSettings(WgQuickFile file, MigrationPlan plan) {
        file.disabledPeers().forEach(line -> plan.skip(line, "peer that is commented out"));
        Section section = file.server();
        reportOverridden(section, plan, "PrivateKey", "ListenPort", "MTU");
        for (Setting setting : section.all("SaveConfig", "DNS", "Table", "FwMark")) {
            if (setting.key().equals("SaveConfig")) {
                plan.skip(setting.line(), "SaveConfig: the cluster stores the configuration");
            } else if (setting.value().matches("(?i)|0|off|auto|main")) {
                plan.skip(setting.line(), setting.key() + ": the agent manages this");
            } else if (setting.key().equals("DNS")) {
                plan.change(setting.line(), "DNS: this host returns to its own resolver; clients keep theirs");
            } else {
                plan.warn(
                        setting.line(),
                        setting.key() + " is not imported; routing rules that use it will stop matching");
            }
        }
    }

    static void reportOverridden(Section section, MigrationPlan plan, String... keys) {
        for (String key : keys) {
            List<Setting> settings = section.all(key);
            settings.stream()
                    .limit(Math.max(0, settings.size() - 1))
                    .forEach(setting -> plan.skip(setting.line(), key + ": a later line overrides it"));
        }
    }

    private static int lineOf(Section section, String key) {
        return section.last(key).map(Setting::line).orElse(NO_LINE);
    }

    private static IllegalArgumentException missing(String key, String advice) {
        return new IllegalArgumentException("the file has no usable " + key + "; " + advice);
    }

    static PublicKey publicKey(Bytes privateKey) {
        return PrivateKey.of(privateKey.toArray()).publicKey();
    }

    PublicKey publicKey() {
        return publicKey(privateKey);
    }

    List<ImportedPeer> peers() {
        return clients.stream().map(Client::peer).toList();
    }

    Set<PublicKey> clientKeys() {
        return peers().stream().map(ImportedPeer::publicKey).collect(Collectors.toSet());
    }

    boolean containsAny(List<Address> others) {
        return pools.stream().anyMatch(pool -> others.stream().anyMatch(pool::contains));
    }

    @Override
    public String toString() {
        return "ServerConfig[" + clients.size() + " clients]";
    }
}
