package io.wgfabric.cli.migration;

import static io.wgfabric.cli.migration.MigrationPlan.NO_LINE;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.devices.ServerImport.ImportedPeer;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.net.AddressRanges;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.cli.migration.WgQuickFile.Section;
import io.wgfabric.cli.migration.WgQuickFile.Setting;
import io.wgfabric.core.internal.state.AddressAllocator.AddressPool;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts {@code [Peer]} sections to devices. As in WireGuard, a repeated key or subnet belongs to its last section.
 */
final class PeerSectionReader {
    private static final Bytes NO_KEY = Bytes.of(new byte[PublicKey.BYTES]);

    private record AllowedIp(int line, AddressWithPrefix value) {}

    private final MigrationPlan plan;
    private final Map<PublicKey, Section> sections = new LinkedHashMap<>();
    private final Map<Prefix, PublicKey> owners = new HashMap<>();
    private final Set<String> names = new HashSet<>();

    PeerSectionReader(WgQuickFile file, @Nullable RunningServer running, PublicKey serverKey, MigrationPlan plan) {
        this.plan = plan;
        for (Section section : file.peers()) {
            ServerConfig.reportOverridden(
                    section, plan, "PublicKey", "PresharedKey", "Endpoint", "PersistentKeepalive");
            if (keyOf(section).equals(serverKey)) {
                plan.skip(section.line(), "peer with the server's own key");
            } else {
                add(section);
            }
        }
        if (running != null) {
            applyRunningConfig(running);
        }
    }

    private void add(Section section) {
        PublicKey key = keyOf(section);
        Section earlier = sections.remove(key);
        if (earlier != null) {
            plan.skip(earlier.line(), "peer whose key is used again on line " + section.line());
        }
        put(
                key,
                earlier == null
                        ? section
                        : withSettings(
                                section,
                                earlier.all("PresharedKey", "Endpoint", "PersistentKeepalive"),
                                section.settings()));
    }

    private void put(PublicKey key, Section section) {
        sections.put(key, section);
        allowedIps(section).forEach(allowed -> owners.put(allowed.value().subnet(), key));
    }

    /** Applies the changes that were made with {@code wg set} and not saved. Learned endpoints are not settings. */
    private void applyRunningConfig(RunningServer running) {
        Set<PublicKey> notLoaded = new HashSet<>(sections.keySet());
        for (Section live : running.config().peers()) {
            PublicKey key = keyOf(live);
            notLoaded.remove(key);
            Section saved = sections.getOrDefault(key, new Section(NO_LINE, List.of()));
            Set<Prefix> savedSubnets = subnets(saved);
            savedSubnets.removeIf(subnet -> !Objects.equals(key, owners.get(subnet)));
            if (!savedSubnets.equals(subnets(live)) || !Objects.equals(presharedKey(saved), presharedKey(live))) {
                plan.change(
                        saved.line(),
                        "peer " + key + " is imported as it runs on " + running.name()
                                + ", which differs from the file");
                List<Setting> settings = live.all("AllowedIPs", "PresharedKey", "PersistentKeepalive").stream()
                        .map(setting -> new Setting(saved.line(), setting.key(), setting.value()))
                        .toList();
                put(key, withSettings(saved, saved.all("Endpoint"), settings));
            }
        }
        for (PublicKey key : notLoaded) {
            plan.warn(
                    Objects.requireNonNull(sections.remove(key)).line(),
                    "peer " + key + " is not imported: " + running.name()
                            + " does not have it, so it may have been revoked");
        }
    }

    private static Section withSettings(Section section, List<Setting> first, List<Setting> second) {
        return new Section(
                section.line(),
                section.commentsAbove(),
                section.commentsInside(),
                Stream.concat(first.stream(), second.stream()).toList());
    }

    List<Address> hostAddresses() {
        return owners.keySet().stream()
                .filter(subnet -> subnet.equals(subnet.address().toPrefix()))
                .map(Prefix::address)
                .toList();
    }

    /** Returns the peers that can be imported, or throws {@link IllegalArgumentException} if there are none. */
    List<ServerConfig.Client> read(List<Prefix> pools, List<Address> serverAddresses, @Nullable Integer mtu) {
        List<ServerConfig.Client> clients = new ArrayList<>();
        sections.forEach((key, section) -> {
            Set<Address> addresses = new TreeSet<>();
            Set<Prefix> routes = new TreeSet<>();
            for (AllowedIp allowed : allowedIps(section)) {
                AddressWithPrefix value = allowed.value();
                if (!Objects.equals(key, owners.get(value.subnet()))) {
                    plan.skip(allowed.line(), value + ": WireGuard assigns it to a later peer");
                } else if (AddressRanges.NON_ROUTABLE.stream().anyMatch(range -> range.contains(value.subnet()))) {
                    plan.skip(allowed.line(), value + ", which is not routable");
                } else if (value.subnet().length() <= 1) {
                    plan.warn(allowed.line(), value + " is not imported: a device cannot be an exit node");
                } else if (pools.stream().noneMatch(value.subnet()::overlaps)) {
                    routes.add(value.subnet());
                } else if (claimAddress(key, allowed, pools, serverAddresses)) {
                    addresses.add(value.address());
                }
            }
            if (addresses.isEmpty() && routes.isEmpty()) {
                plan.skip(
                        section.line(),
                        "peer " + PeerNameParser.find(section).orElse(key.toString())
                                + ", which has no usable AllowedIPs");
            } else {
                clients.add(toClient(key, section, List.copyOf(addresses), List.copyOf(routes), mtu));
            }
        });
        if (clients.isEmpty()) {
            throw new IllegalArgumentException(
                    "the file has no peer with usable AllowedIPs; check that it configures a server, not a client");
        }
        return List.copyOf(clients);
    }

    /** Returns whether a range that overlaps a pool gives the peer an address. Warns about the rest of the range. */
    private boolean claimAddress(PublicKey key, AllowedIp allowed, List<Prefix> pools, List<Address> serverAddresses) {
        Address address = allowed.value().address();
        boolean usable = !serverAddresses.contains(address)
                && pools.stream().anyMatch(pool -> AddressPool.of(pool).contains(address))
                && key.equals(owners.computeIfAbsent(address.toPrefix(), unused -> key));
        if (!usable) {
            plan.warn(
                    allowed.line(),
                    allowed.value()
                            + " is not imported: it is neither a free host address nor a subnet outside the pools");
        } else if (!allowed.value().isSingleHost()) {
            plan.warn(allowed.line(), allowed.value() + " is imported as the single address " + address);
        }
        return usable;
    }

    private ServerConfig.Client toClient(
            PublicKey key, Section section, List<Address> addresses, List<Prefix> routes, @Nullable Integer mtu) {
        if (addresses.size() > ClusterLimits.MAX_DEVICE_ADDRESSES || routes.size() > ClusterLimits.MAX_ROUTES) {
            throw WgQuickFile.error(
                    section.line(),
                    "a device can have at most " + ClusterLimits.MAX_DEVICE_ADDRESSES + " addresses and "
                            + ClusterLimits.MAX_ROUTES + " subnets; combine or remove some");
        }
        if (addresses.isEmpty()) {
            plan.change(
                    section.line(),
                    "this peer has no address in the server's subnet, so it is imported as a router;"
                            + " if it is a client, correct the subnet with --address");
        }
        String stem = PeerNameParser.find(section)
                .orElseGet(() -> PeerNameParser.toNodeName(
                        "device " + (addresses.isEmpty() ? routes.get(0).address() : addresses.get(0))));
        String name = stem;
        for (int suffix = 2; !names.add(name); suffix++) {
            name = stem + "-" + suffix;
        }
        var tunnel = new DeviceTunnelOptions(
                section.value("Endpoint", DeviceTunnelOptions::requireEndpoint).orElse(null),
                section.value("PersistentKeepalive", WgQuickFile::parseNumber).orElse(0),
                mtu);
        return new ServerConfig.Client(
                section.line(),
                new ImportedPeer(
                        new NodeName(name),
                        key,
                        presharedKey(section),
                        addresses,
                        routes,
                        tunnel.equals(DeviceTunnelOptions.DEFAULT) ? null : tunnel));
    }

    static PublicKey keyOf(Section section) {
        return section.value("PublicKey", PublicKey::parse)
                .orElseThrow(() ->
                        WgQuickFile.error(section.line(), "this peer has no PublicKey; add it, or remove the section"));
    }

    private static @Nullable Bytes presharedKey(Section section) {
        return section.value("PresharedKey", WgQuickFile::parseKey)
                .filter(key -> !key.equals(NO_KEY))
                .orElse(null);
    }

    private static List<AllowedIp> allowedIps(Section section) {
        return section.all("AllowedIPs").stream()
                .flatMap(setting -> setting.parseList(AddressWithPrefix::parse).stream()
                        .map(value -> new AllowedIp(setting.line(), value)))
                .toList();
    }

    private static Set<Prefix> subnets(Section section) {
        return allowedIps(section).stream()
                .map(allowed -> allowed.value().subnet())
                .collect(Collectors.toCollection(HashSet::new));
    }
}
