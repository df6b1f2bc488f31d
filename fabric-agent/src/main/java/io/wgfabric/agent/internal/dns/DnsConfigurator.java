package io.wgfabric.agent.internal.dns;

import static io.wgfabric.agent.internal.dns.HostResolverConfig.DNS_PORT;

import io.wgfabric.agent.internal.firewall.DnsRedirectRules;
import io.wgfabric.agent.internal.firewall.HostDnsRules;
import io.wgfabric.agent.internal.firewall.NftablesFirewall;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.underlay.LocalNetworkMonitor;
import io.wgfabric.agent.internal.wireguard.RouteConfig.ExitDns;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Configures the host to resolve node names. It uses {@code /etc/hosts} and a DNS server that is registered with the
 * system resolver. A failure is logged once and is not fatal. Level-triggered; not thread-safe.
 */
public final class DnsConfigurator {
    private static final Logger LOGGER = System.getLogger(DnsConfigurator.class.getName());
    private static final Path HOSTNAME = Path.of("/proc/sys/kernel/hostname");
    private static final long RETRY_NANOS = Duration.ofSeconds(15).toNanos();

    /** The DNS domains registered with the host's resolver for one interface. Recreating the interface drops them. */
    private record ResolverRegistration(
            SystemDnsService resolver,
            int interfaceIndex,
            List<String> domains,
            boolean defaultRoute,
            Endpoint server) {}

    private final String interfaceName;
    private final boolean managesHostDns;
    private final List<String> underlayHosts;
    private final HostNamePublisher names;
    private final @Nullable DnsRedirectRules redirects;
    private final HostQueryInterceptor interceptor;

    private final DeviceSubnetMarker deviceSubnets = new DeviceSubnetMarker();
    private final Optional<UnderlayDnsServer> underlayServer = UnderlayDnsServer.fromEnvironment(System.getenv());
    private volatile DnsServer.@Nullable DnsConfig config;
    private final DnsListeners listeners = new DnsListeners(() -> Objects.requireNonNull(config));
    private @Nullable ResolverRegistration registration;
    private String lastError = "";
    private long lastAttemptNanos;
    private long hostsFileModified;

    /** The state of the host at the last {@link #reconcile}; null if DNS is disabled on this host. */
    private HostNamePublisher.@Nullable Host host;

    /** @param identity has no interface if the application manages the tunnel and DNS itself */
    public DnsConfigurator(IdentityStore.Identity identity, List<String> preferredManagers, NftablesFirewall firewall) {
        interfaceName = String.valueOf(identity.interfaceName());
        redirects = identity.interfaceName() == null ? null : new DnsRedirectRules(firewall, interfaceName);
        interceptor = new HostQueryInterceptor(
                new HostDnsRules(firewall, interfaceName), () -> Objects.requireNonNull(config));
        managesHostDns = identity.interfaceName() != null && !HostsFile.isShared();
        underlayHosts = Stream.of(
                        identity.managers().stream(),
                        preferredManagers.stream(),
                        Stream.ofNullable(identity.advertise()))
                .flatMap(Function.identity())
                .toList();
        names = new HostNamePublisher(new HostsFile(HostsFile.DEFAULT_PATH, interfaceName, !managesHostDns));
    }

    /** Returns a number that changes when a program writes the resolver configuration. */
    public static long resolverVersion() {
        return SystemDnsService.RESOLV_CONF.toFile().lastModified();
    }

    /**
     * Removes overlay names that the last agent run left in the hosts file. A manager needs this for its underlay
     * addresses, which it resolves before its agent starts.
     *
     * @param endpoints each {@code HOST} or {@code HOST:PORT}
     */
    public static void withdrawNames(String interfaceName, List<String> endpoints) {
        new HostsFile(HostsFile.DEFAULT_PATH, interfaceName, HostsFile.isShared())
                .remove(endpoints.stream().map(HostNamePublisher::normalize).toList());
    }

    /**
     * Updates the hosts file, the DNS servers and the host's resolver to match the netmap.
     *
     * @param enabled whether DNS is enabled on this host and its containers; other clients are served regardless
     * @param exitDns the exit node that this host uses
     * @param exitClients the sources that may use this node as an exit node
     * @param containers the subnets of this host's containers and virtual machines
     */
    public void reconcile(
            Netmap netmap,
            Netmap.Member self,
            boolean enabled,
            ExitDns exitDns,
            List<Prefix> exitClients,
            List<Prefix> containers)
            throws IOException {
        String resolvConf = SystemDnsService.readResolvConf();
        String hostname =
                managesHostDns ? String.join("", Files.readAllLines(HOSTNAME)).toLowerCase(Locale.ROOT) : "";
        HostResolverConfig hostResolver = HostResolverConfig.parse(resolvConf, hostname);
        boolean ipv6 = !LocalNetworkMonitor.isIpv6Disabled(interfaceName);
        List<Address> addresses =
                self.addresses().stream().filter(own -> ipv6 || own.isV4()).toList();
        host = enabled && managesHostDns
                ? new HostNamePublisher.Host(hostname, underlayHosts, hostResolver, addresses)
                : null;
        publishNames(netmap);
        NetworkInterface link = NetworkInterface.getByName(interfaceName);
        if (link == null || self.addresses().isEmpty()) {
            return;
        }
        Address address = self.addresses().get(0);
        SystemDnsService resolver = managesHostDns ? SystemDnsService.detect(resolvConf) : SystemDnsService.NONE;
        boolean intercepts =
                enabled && managesHostDns && resolver == SystemDnsService.NONE && HostQueryInterceptor.isNeeded(netmap);
        List<Endpoint> upstreams = intercepts
                ? hostResolver.serversOrDefault().stream()
                        .filter(server -> !addresses.contains(server.address()))
                        .toList()
                : resolver == SystemDnsService.RESOLVCONF ? hostResolver.serversOtherThan(address) : List.of();
        boolean listed = hostResolver.servers().contains(new Endpoint(address, DNS_PORT));
        var recursion = new DnsServer.Recursion(hostResolver.serversOtherThan(address), exitClients, containers);
        config = new DnsServer.DnsConfig(netmap, upstreams, addresses, names, exitDns, recursion);
        interceptor.intercept(intercepts ? upstreams : List.of());
        // resolv.conf cannot name a port.
        Endpoint server = new Endpoint(address, resolver == SystemDnsService.RESOLVCONF ? DNS_PORT : DnsServer.PORT);
        // The agent would forward to itself if it took the place of an upstream server on this host.
        boolean servesHost = enabled
                && netmap.dnsOrDefault().upstreams().stream()
                        .noneMatch(upstream -> upstream.servers().contains(server));
        List<Prefix> subnets = Stream.concat(
                        enabled ? containers.stream() : Stream.empty(), self.subnetRoutes().stream())
                .filter(subnet -> subnet.length() > 0)
                .toList();
        var redirected = new DnsRedirectRules.Config(
                prepareSharedAddresses(netmap, self),
                subnets.isEmpty() ? List.of() : addresses,
                subnets,
                servesHost && server.port() == DNS_PORT ? List.of(address) : List.of());
        // The query of an exit node's client keeps its address family.
        Set<Endpoint> served = serve(exitClients.isEmpty() ? List.of(address) : addresses, redirected);
        boolean registers = servesHost && served.contains(server);
        List<String> domains = Stream.of(
                        Stream.of(
                                DnsServer.SEARCH_PREFIX + netmap.dnsOrDefault().domain()),
                        DnsServer.localDomains(netmap).stream().filter(domain -> !names.isTaken(domain)),
                        netmap.dnsOrDefault().upstreams().stream().map(DnsUpstream::domain))
                .flatMap(Function.identity())
                .distinct()
                .toList();
        ResolverRegistration desired = new ResolverRegistration(
                resolver,
                link.getIndex(),
                registers ? domains : List.of(),
                !exitDns.servers().isEmpty(),
                server);
        boolean needsRetry = !lastError.isEmpty() || (registers && resolver == SystemDnsService.RESOLVCONF && !listed);
        if (!desired.equals(registration) || (needsRetry && System.nanoTime() - lastAttemptNanos > RETRY_NANOS)) {
            register(desired);
        }
    }

    /** Updates only the DNS names of the nodes. No other DNS setting may have changed since {@link #reconcile}. */
    @SuppressWarnings("ReferenceEquality")
    public void updateNames(Netmap netmap) {
        // An idle node calls this periodically, and must not keep retrying a file that it may not write.
        long modified = HostsFile.DEFAULT_PATH.toFile().lastModified();
        DnsServer.DnsConfig current = config;
        if (modified != hostsFileModified || current == null || current.netmap() != netmap) {
            hostsFileModified = modified;
            publishNames(netmap);
        }
    }

    private void publishNames(Netmap netmap) {
        underlayServer.ifPresent(server -> server.update(netmap));
        if (host == null) {
            names.clear();
        } else {
            names.publish(netmap, host);
        }
        DnsServer.DnsConfig previous = config;
        if (previous != null) {
            config = previous.withNetmap(netmap);
        }
    }

    /** Marks the devices' subnets on a gateway, and returns the shared addresses that this host has so far. */
    private List<Address> prepareSharedAddresses(Netmap netmap, Netmap.Member self) throws IOException {
        GatewaySettings gateways = netmap.gateways();
        NetworkInterface link = self.isGateway()
                ? NetworkInterface.getByName(new HostResources(interfaceName).deviceInterface())
                : null;
        if (gateways == null || link == null) {
            return List.of();
        }
        List<Address> shared = link.inetAddresses()
                .map(Address::of)
                .filter(gateways.addresses()::contains)
                .sorted()
                .toList();
        deviceSubnets.apply(link, netmap, shared);
        return shared;
    }

    /**
     * Serves the agent's port of the given addresses, and port 53 as configured. It binds port 53 only on a host that
     * cannot redirect it.
     *
     * @return the endpoints at which the agent answers
     */
    private Set<Endpoint> serve(List<Address> addresses, DnsRedirectRules.Config redirected) {
        int target = redirects != null && redirects.apply(redirected) ? DnsServer.PORT : DNS_PORT;
        Map<Endpoint, Endpoint> sockets = new HashMap<>();
        addresses.stream()
                .map(address -> new Endpoint(address, DnsServer.PORT))
                .forEach(endpoint -> sockets.put(endpoint, endpoint));
        redirected
                .addresses()
                .forEach(address -> sockets.put(new Endpoint(address, DNS_PORT), new Endpoint(address, target)));
        listeners.listenOn(Set.copyOf(sockets.values()));
        sockets.values().removeIf(socket -> !listeners.isListening(socket));
        return sockets.keySet();
    }

    private void register(ResolverRegistration desired) {
        ResolverRegistration previous = registration;
        registration = desired;
        lastAttemptNanos = System.nanoTime();
        try {
            if (previous != null && previous.resolver() != desired.resolver()) {
                unregister(previous.resolver());
            }
            if (desired.domains().isEmpty()) {
                unregister(desired.resolver());
            } else {
                desired.resolver().register(interfaceName, desired.server(), desired.domains(), desired.defaultRoute());
            }

            lastError = "";
        } catch (NetworkConfigException e) {
            String message =
                    "Cannot set up the DNS server on " + desired.server().address() + "; only names in "
                            + HostsFile.DEFAULT_PATH + " will resolve: " + e.getMessage();
            LOGGER.log(message.equals(lastError) ? Level.DEBUG : Level.WARNING, message);
            lastError = message;
        }
    }

    private void unregister(SystemDnsService resolver) {
        try {
            resolver.unregister(interfaceName);
        } catch (NetworkConfigException e) {
            LOGGER.log(Level.WARNING, e.getMessage());
        }
    }

    /** Removes this node's DNS configuration from the host. This includes leftovers from another process. */
    public void clear() {
        names.clear();
        unregister(SystemDnsService.detect(managesHostDns ? SystemDnsService.readResolvConf() : ""));
        registration = null;
        interceptor.intercept(List.of());
        Optional.ofNullable(redirects).ifPresent(DnsRedirectRules::remove);
        release();
    }

    /** Stops the DNS servers and leaves the hosts file unchanged. */
    public void release() {
        names.close();
        interceptor.close();
        underlayServer.ifPresent(UnderlayDnsServer::close);
        listeners.listenOn(Set.of());
    }
}
