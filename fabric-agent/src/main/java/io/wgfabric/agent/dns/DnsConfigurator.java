package io.wgfabric.agent.dns;

import static io.wgfabric.agent.dns.HostResolverConfig.DNS_PORT;

import io.wgfabric.agent.system.NetworkConfigException;
import io.wgfabric.agent.underlay.LocalNetworkMonitor;
import io.wgfabric.agent.wireguard.RouteConfig.ExitDns;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.GatewaySettings;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.storage.IdentityStore;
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
            List<Address> listenAddresses) {}

    private final String interfaceName;
    private final boolean managesHostDns;
    private final List<String> underlayHosts;
    private final HostNamePublisher names;
    private final Map<Endpoint, DnsServer> servers = new HashMap<>();
    private final Optional<UnderlayDnsServer> underlayServer = UnderlayDnsServer.fromEnvironment(System.getenv());
    private volatile DnsServer.@Nullable DnsConfig config;
    private volatile DnsServer.@Nullable DnsConfig deviceConfig;
    private @Nullable DnsServer deviceServer;
    private @Nullable Address deviceAddress;
    private String lastDeviceError = "";
    private @Nullable ResolverRegistration registration;
    private String lastError = "";
    private long lastAttemptNanos;
    private long hostsFileModified;

    /** The state of the host at the last {@link #reconcile}; null if DNS is disabled on this host. */
    private HostNamePublisher.@Nullable Host host;

    /** @param identity has no interface if the application manages the tunnel and DNS itself */
    public DnsConfigurator(IdentityStore.Identity identity, List<String> preferredManagers) {
        interfaceName = String.valueOf(identity.interfaceName());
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
     * Removes overlay names that an earlier agent left in the hosts file. A manager needs this for its underlay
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
     * @param enabled whether DNS is enabled on this host; a hub or exit node serves other nodes regardless
     * @param exitDns the exit node that this host uses
     * @param exitClients the sources that may use this node as an exit node
     */
    public void reconcile(Netmap netmap, Netmap.Member self, boolean enabled, ExitDns exitDns, List<Prefix> exitClients)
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
        serveDevices(netmap, self, hostResolver, addresses);
        SystemDnsService resolver = managesHostDns ? SystemDnsService.detect(resolvConf) : SystemDnsService.NONE;
        List<Endpoint> upstreams =
                resolver == SystemDnsService.RESOLVCONF ? hostResolver.serversOtherThan(address) : List.of();
        boolean listed = hostResolver.servers().contains(new Endpoint(address, DNS_PORT));
        var exitService = new DnsServer.ExitService(exitClients, hostResolver.serversOtherThan(address));
        config = new DnsServer.DnsConfig(netmap, upstreams, addresses, names, exitDns, exitService);
        List<String> domains = Stream.of(
                        Stream.of(
                                DnsServer.SEARCH_PREFIX + netmap.dnsOrDefault().domain()),
                        DnsServer.localDomains(netmap).stream().filter(domain -> !names.isTaken(domain)),
                        netmap.dnsOrDefault().upstreams().stream().map(DnsSettings.Upstream::domain))
                .flatMap(Function.identity())
                .distinct()
                .toList();
        ResolverRegistration desired = new ResolverRegistration(
                resolver,
                link.getIndex(),
                enabled ? domains : List.of(),
                !exitDns.servers().isEmpty(),
                // A redirected query keeps its address family.
                exitClients.isEmpty() ? List.of() : addresses);
        boolean needsRetry = !lastError.isEmpty() || (enabled && resolver == SystemDnsService.RESOLVCONF && !listed);
        if (!desired.equals(registration) || (needsRetry && System.nanoTime() - lastAttemptNanos > RETRY_NANOS)) {
            register(desired, address);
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

    /**
     * Runs a DNS server for the agentless WireGuard clients (devices) that connect through this node.
     * Names outside the cluster are forwarded to the host's DNS servers.
     */
    private void serveDevices(
            Netmap netmap, Netmap.Member self, HostResolverConfig hostResolver, List<Address> addresses)
            throws IOException {
        GatewaySettings gateways = self.isGateway() ? netmap.gateways() : null;
        Address address = gateways == null ? null : gateways.addresses().get(0);
        if (!Objects.equals(address, deviceAddress)) {
            stopDeviceServer();
            deviceAddress = address;
        }
        if (address == null) {
            return;
        }
        deviceConfig = new DnsServer.DnsConfig(netmap, hostResolver.serversOtherThan(address), addresses, names);
        if (deviceServer == null && NetworkInterface.getByInetAddress(address.toInetAddress()) != null) {
            try {
                deviceServer =
                        new DnsServer(new Endpoint(address, DNS_PORT), () -> Objects.requireNonNull(deviceConfig));
            } catch (IOException e) {
                String message = "Cannot start the DNS server for agentless devices (address " + address
                        + ", port 53): " + e.getMessage();
                LOGGER.log(message.equals(lastDeviceError) ? Level.DEBUG : Level.WARNING, message);
                lastDeviceError = message;
            }
        }
    }

    private void stopDeviceServer() {
        Optional.ofNullable(deviceServer).ifPresent(DnsServer::close);
        deviceServer = null;
    }

    private void register(ResolverRegistration desired, Address address) {
        ResolverRegistration previous = registration;
        registration = desired;
        lastAttemptNanos = System.nanoTime();
        try {
            Endpoint server = listen(address, DnsServer.PORT);
            for (Address other : desired.listenAddresses()) {
                listen(other, DnsServer.PORT);
            }
            if (previous != null && previous.resolver() != desired.resolver()) {
                unregister(previous.resolver());
            }
            if (desired.domains().isEmpty()) {
                unregister(desired.resolver());
            } else {
                Endpoint target =
                        desired.resolver() == SystemDnsService.RESOLVCONF ? listen(address, DNS_PORT) : server;
                desired.resolver().register(interfaceName, target, desired.domains(), desired.defaultRoute());
            }

            lastError = "";
        } catch (IOException | NetworkConfigException e) {
            String message = "Cannot set up the DNS server on " + address + "; only names in " + HostsFile.DEFAULT_PATH
                    + " will resolve: " + e.getMessage();
            LOGGER.log(message.equals(lastError) ? Level.DEBUG : Level.WARNING, message);
            lastError = message;
        }
    }

    private Endpoint listen(Address address, int port) throws IOException {
        Endpoint endpoint = new Endpoint(address, port);
        if (!servers.containsKey(endpoint)) {
            servers.put(endpoint, new DnsServer(endpoint, () -> Objects.requireNonNull(config)));
        }
        return endpoint;
    }

    private void unregister(SystemDnsService resolver) {
        try {
            resolver.unregister(interfaceName);
        } catch (NetworkConfigException e) {
            LOGGER.log(Level.WARNING, e.getMessage());
        }
        for (Endpoint endpoint : List.copyOf(servers.keySet())) {
            if (endpoint.port() == DNS_PORT) {
                Objects.requireNonNull(servers.remove(endpoint)).close();
            }
        }
    }

    /** Removes this node's DNS configuration from the host. This includes leftovers from another process. */
    public void clear() {
        names.clear();
        unregister(SystemDnsService.detect(managesHostDns ? SystemDnsService.readResolvConf() : ""));
        registration = null;
        release();
    }

    /** Stops the DNS servers and leaves the hosts file unchanged. */
    public void release() {
        names.close();
        underlayServer.ifPresent(UnderlayDnsServer::close);
        servers.values().forEach(DnsServer::close);
        servers.clear();
        stopDeviceServer();
    }
}
