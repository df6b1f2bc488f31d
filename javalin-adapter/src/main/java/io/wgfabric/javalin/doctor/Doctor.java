package io.wgfabric.javalin.doctor;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.LocalStatus;
import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.wireguard.WireGuardBackends;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.javalin.doctor.ManagerChecks.Sight;
import io.wgfabric.javalin.doctor.NodeChecks.Holder;
import io.wgfabric.javalin.doctor.NodeChecks.Under;
import io.wgfabric.javalin.doctor.NodeChecks.Wire;
import io.wgfabric.manager.server.ConnectivityProbe;
import io.wgfabric.manager.server.HostPort;
import io.wgfabric.manager.server.ManagerClients;
import io.wgfabric.manager.server.ServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Checks this machine, the node on it, and the managers that it knows. It changes nothing and takes some seconds. */
public final class Doctor {
    private static final int MOST_PATHS = 3;

    private final InstantSource clock;
    private final List<Finding> found = new ArrayList<>();

    private Doctor(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Runs all checks that make sense here.
     *
     * @param data the folder where a node may live
     * @param operator an operator's file; where there is one and no node, this machine is an operator's and needs
     *     nothing
     * @param always whether the managers are asked with that file even where there is a node
     */
    public static List<Finding> look(Path data, @Nullable Path operator, boolean always, InstantSource clock) {
        Doctor doctor = new Doctor(clock);
        doctor.look(data, operator, always);
        return List.copyOf(doctor.found);
    }

    private void look(Path data, @Nullable Path operator, boolean always) {
        Place place;
        try {
            place = Place.of(data);
        } catch (IOException | RuntimeException e) {
            add(Finding.failed("data", data + " cannot be read", String.valueOf(e.getMessage())));
            place = new Place(data, null, null);
        }
        if (place.node() != null || operator == null) {
            host(place);
        }
        if (place.node() == null && operator == null) {
            ports();
        }
        if (place.node() != null) {
            node(place, place.node());
        }
        try {
            ManagerClients.ClientWithTrust way = operator != null && (always || place.node() == null)
                    ? ManagerClients.forOperatorWithTrust(operator)
                    : way(place);
            if (way != null) {
                managers(place, way);
            }
        } catch (IOException | CryptoException e) {
            add(Finding.failed("manager", "none can be asked", String.valueOf(e.getMessage())));
        }
    }

    private void add(Finding finding) {
        found.add(finding);
    }

    private static ManagerClients.@Nullable ClientWithTrust way(Place place) throws IOException {
        NodeStore node = place.node();
        if (node == null) {
            return null;
        }
        return place.settings() == null
                ? new ManagerClients.ClientWithTrust(NodeClientFactory.of(node), NodeClientFactory.trustManager(node))
                : ManagerClients.forDataDirectoryWithTrust(place.folder());
    }

    private void host(Place place) {
        add(HostChecks.rights(HostProbe.rights(), place.tunnel()));
        if (place.tunnel()) {
            WireGuardBackends.HostCapabilities means =
                    WireGuardBackends.detectCapabilities(ServerSettings.DEFAULT_INTERFACE);
            found.addAll(HostChecks.programs(means));
            if (!means.hasKernelSupport()) {
                add(HostChecks.watchers(HostProbe.watchers(HostChecks.WATCHERS)));
            }
        }
        try {
            add(HostChecks.disk(place.folder(), HostProbe.free(place.folder())));
            if (place.node() != null) {
                found.addAll(HostChecks.modes(HostProbe.modes(place.closed())));
            }
        } catch (IOException e) {
            add(Finding.failed("disk", place.folder() + " cannot be looked at", String.valueOf(e.getMessage())));
        }
    }

    /** Checks the ports that a new node would use. */
    private void ports() {
        udp(ServerSettings.DEFAULT_WIREGUARD_PORT, "--wireguard-port");
        udp(ServerSettings.DEFAULT_WIREGUARD_PORT + 1, "--spare-port");
        tcp(ServerSettings.DEFAULT_PORT, "--port");
        tcp(ServerSettings.DEFAULT_REPLICATION_PORT, "--replication-port");
    }

    private void udp(int port, String option) {
        add(NodeChecks.free(port + "/udp", option, HostProbe.isUdpTaken(port)));
    }

    private void tcp(int port, String option) {
        add(NodeChecks.free(port + "/tcp", option, HostProbe.isTcpTaken(port)));
    }

    private void node(Place place, NodeStore node) {
        try {
            X509Certificate certificate = node.certificate();
            Instant now = clock.instant();
            add(NodeChecks.certificate(
                    certificate.getNotBefore().toInstant(),
                    certificate.getNotAfter().toInstant(),
                    now,
                    CertificateRenewalPolicy.isNotYetValid(certificate, now) ? apart(place) : null,
                    place.start()));
            NodeStore.Identity identity = node.identity();
            ServerSettings settings = place.settings();
            if (settings != null) {
                listening(settings, place);
            }
            if (identity.interfaceName() != null && node.netmap().isPresent()) {
                String name = identity.interfaceName();
                int port = settings == null ? identity.mainPort() : settings.wireguardPort();
                add(NodeChecks.wire(
                        new Wire(name, HostProbe.hasInterface(name), port, HostProbe.isUdpTaken(port)), place.start()));
                way(node, identity, place.start());
            }
        } catch (IOException | RuntimeException e) {
            add(Finding.failed("node", "its files cannot be read", String.valueOf(e.getMessage())));
        }
    }

    /**
     * Returns how far a manager's clock is ahead of this machine's, by the first manager that tells its time; null if
     * none does.
     */
    private @Nullable Duration apart(Place place) throws IOException {
        ManagerClients.ClientWithTrust way = way(place);
        if (way == null) {
            return null;
        }
        ManagerClock clocks = new ManagerClock(way.trust(), clock);
        return way.client().managers().stream()
                .flatMap(manager -> clocks.ahead(manager).stream())
                .findFirst()
                .orElse(null);
    }

    private void listening(ServerSettings settings, Place place) throws IOException {
        HostPort rest = settings.localAddress();
        boolean serves = ConnectivityProbe.acceptsTcp(rest) && isThisCluster(place, rest);
        Holder holder =
                serves ? Holder.THIS_MANAGER : ConnectivityProbe.acceptsTcp(rest) ? Holder.ANOTHER : Holder.NOBODY;
        add(NodeChecks.listens(settings.port(), "--port", holder));
        boolean replicates = ConnectivityProbe.acceptsTcp(new HostPort(rest.host(), settings.replicationPort()));
        // A manager opens and closes both ports together.
        Holder second = !replicates ? Holder.NOBODY : serves ? Holder.THIS_MANAGER : Holder.ANOTHER;
        add(NodeChecks.listens(settings.replicationPort(), "--replication-port", second));
        for (String other : ManagerClients.otherReplicationAddresses(place.folder())) {
            boolean open = ConnectivityProbe.acceptsTcp(HostPort.parse(other, ServerSettings.DEFAULT_REPLICATION_PORT));
            add(NodeChecks.reaches(other, open));
        }
    }

    private boolean isThisCluster(Place place, HostPort rest) throws IOException {
        return new ManagerClock(
                        ManagerClients.forDataDirectoryWithTrust(place.folder()).trust(), clock)
                .ahead(rest.toString())
                .isPresent();
    }

    private void managers(Place place, ManagerClients.ClientWithTrust way) throws IOException {
        List<Sight> sights = new ManagerProbe(way.client(), way.trust(), clock).look();
        for (Sight sight : sights) {
            boolean silent = sight.trouble() != null && sight.trouble().slug().equals("unreachable");
            Optional<String> tunnel = silent
                    ? HostProbe.tunnelTo(HostPort.parse(sight.at(), ServerSettings.DEFAULT_PORT)
                            .host())
                    : Optional.empty();
            add(tunnel.map(link -> ManagerChecks.swallowed(sight, link)).orElseGet(() -> ManagerChecks.answers(sight)));
            if (sight.status() != null || sight.ahead() != null) {
                add(ManagerChecks.clock(sight));
            }
        }
        found.addAll(ManagerChecks.time(sights));
        found.addAll(ManagerChecks.state(sights));
        found.addAll(ManagerChecks.versions(sights));
        NodeStore node = place.node();
        if (node == null) {
            return;
        }
        NodeStore.Identity identity = node.identity();
        if (sights.stream().anyMatch(sight -> sight.status() != null)) {
            standing(place, identity, way.client());
        }
        if (identity.interfaceName() != null) {
            neighbours(sights);
            paths(identity.interfaceName(), sights);
        }
    }

    private void way(NodeStore node, NodeStore.Identity identity, String start) {
        try {
            Netmap netmap = LocalStatus.netmap(node, identity);
            add(NodeChecks.way(
                    String.valueOf(identity.interfaceName()),
                    LocalStatus.findRouteLeak(netmap, identity.node()).orElse(null)));
            GatewaySettings shared = netmap.gateways();
            if (shared != null
                    && netmap.member(identity.node())
                            .filter(Netmap.Member::isGateway)
                            .isPresent()) {
                String name = WireGuardBackends.deviceInterface(String.valueOf(identity.interfaceName()));
                add(NodeChecks.wire(
                        new Wire(
                                name, HostProbe.hasInterface(name), shared.port(), HostProbe.isUdpTaken(shared.port())),
                        start));
            }
            if (netmap.member(identity.node()).map(Netmap.Member::routes).isPresent()) {
                HostProbe.features().forEach((link, features) -> found.addAll(HostChecks.offloads(link, features)));
            }
            LocalStatus.firewallConflicts(netmap, identity).forEach(obstacle -> add(NodeChecks.firewall(obstacle)));
        } catch (IOException e) {
            add(Finding.failed("way", "this node has no configuration", String.valueOf(e.getMessage())));
        }
    }

    private void neighbours(List<Sight> sights) {
        int nodes = sights.stream()
                .map(Sight::status)
                .filter(Objects::nonNull)
                .mapToInt(status -> status.at("/nodes/total").asInt())
                .max()
                .orElse(0);
        found.addAll(HostChecks.neighbours(nodes, HostProbe.neighbourLimits()));
    }

    private void standing(Place place, NodeStore.Identity identity, ControlClient client) {
        try {
            String text = client.call("GET", "/v1/nodes/" + identity.node(), null, String.class);
            add(ManagerChecks.standing(Json.mapper().readTree(text), place.start()));
        } catch (ControlException e) {
            add(Finding.failed("node", "the managers say nothing of it", String.valueOf(e.getMessage())));
        }
    }

    private void paths(String interfaceName, List<Sight> sights) {
        List<Under> unders = sights.stream()
                .map(sight ->
                        HostPort.parse(sight.at(), ServerSettings.DEFAULT_PORT).host())
                .distinct()
                .flatMap(host -> HostProbe.under(interfaceName, host).stream())
                .limit(MOST_PATHS)
                .toList();
        for (Under under : unders) {
            add(NodeChecks.mtu(under, under.largest() > under.linkMtu() ? null : HostProbe.send(under)));
        }
    }
}
