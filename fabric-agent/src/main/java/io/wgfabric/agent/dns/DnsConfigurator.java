package io.wgfabric.agent.dns;

import io.wgfabric.agent.system.NetworkConfigException;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.node.GatewaySettings;
import io.wgfabric.core.netmap.Netmap;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Configures the host to resolve node names. It uses {@code /etc/hosts} and a DNS server that is registered with the
 * system resolver. A failure is logged once and is not fatal. Level-triggered; not thread-safe.
 */
public final class DnsConfigurator {
    private static final Logger LOGGER = System.getLogger(DnsConfigurator.class.getName());
    private static final Pattern NAMESERVER_LINE = Pattern.compile("(?m)^nameserver\\s+([0-9a-fA-F.:]+)\\s*$");
    private static final int DNS_PORT = 53;
    private static final long RETRY_NANOS = Duration.ofSeconds(15).toNanos();

    /** The DNS domains registered with the host's resolver for one interface. Recreating the interface drops them. */
    private record ResolverRegistration(SystemDnsService resolver, int interfaceIndex, List<String> domains) {}

    private final String interfaceName;
    private final boolean managesHostDns;
    private final HostsFile hostsFile;
    private final Map<Integer, DnsServer> servers = new HashMap<>();
    private volatile DnsServer.@Nullable DnsConfig config;
    private volatile DnsServer.@Nullable DnsConfig deviceConfig;
    private @Nullable DnsServer deviceServer;
    private @Nullable Address deviceAddress;
    private String lastDeviceError = "";
    private @Nullable ResolverRegistration registration;
    private String lastError = "";
    private long lastAttemptNanos;
    private boolean enabled;

    /** @param interfaceName the overlay interface, or null if the application manages the tunnel and DNS itself */
    public DnsConfigurator(@Nullable String interfaceName) {
        this.interfaceName = String.valueOf(interfaceName);
        managesHostDns = interfaceName != null && !HostsFile.isShared();
        hostsFile = new HostsFile(HostsFile.DEFAULT_PATH, this.interfaceName, !managesHostDns);
    }

    /**
     * Updates the hosts file, the DNS servers and the host's resolver to match the netmap.
     *
     * @param enabled whether DNS is enabled on this host; a hub serves its spokes regardless
     */
    public void reconcile(Netmap netmap, Netmap.Member self, boolean enabled) throws IOException {
        this.enabled = enabled;
        hostsFile.update(enabled ? netmap : null);
        NetworkInterface link = NetworkInterface.getByName(interfaceName);
        if (link == null || self.addresses().isEmpty()) {
            return;
        }
        Address address = self.addresses().get(0);
        serveDevices(netmap, self);
        String resolvConf = managesHostDns ? SystemDnsService.readResolvConf() : "";
        SystemDnsService resolver = SystemDnsService.detect(resolvConf);
        List<Endpoint> upstreams =
                new ArrayList<>(resolver == SystemDnsService.RESOLVCONF ? servers(resolvConf) : List.of());
        boolean listed = upstreams.remove(new Endpoint(address, DNS_PORT));
        config = new DnsServer.DnsConfig(netmap, upstreams);
        List<String> domains = Stream.concat(
                        DnsServer.localDomains(netmap).stream(),
                        netmap.dnsOrDefault().upstreams().stream().map(DnsSettings.Upstream::domain))
                .distinct()
                .toList();
        ResolverRegistration desired =
                new ResolverRegistration(resolver, link.getIndex(), enabled ? domains : List.of());
        boolean needsRetry = !lastError.isEmpty() || (enabled && resolver == SystemDnsService.RESOLVCONF && !listed);
        if (!desired.equals(registration) || (needsRetry && System.nanoTime() - lastAttemptNanos > RETRY_NANOS)) {
            register(desired, address);
        }
    }

    /** Updates only the DNS names of the nodes. No other DNS setting may have changed since {@link #reconcile}. */
    public void updateNames(Netmap netmap) {
        hostsFile.update(enabled ? netmap : null);
        DnsServer.DnsConfig previous = config;
        if (previous != null) {
            config = new DnsServer.DnsConfig(netmap, previous.upstreams());
        }
    }

    /**
     * Runs a DNS server for the agentless WireGuard clients (devices) that connect through this node.
     * Names outside the cluster are forwarded to the host's DNS servers.
     */
    private void serveDevices(Netmap netmap, Netmap.Member self) throws IOException {
        GatewaySettings gateways = self.isGateway() ? netmap.gateways() : null;
        Address address = gateways == null ? null : gateways.addresses().get(0);
        if (!Objects.equals(address, deviceAddress)) {
            stopDeviceServer();
            deviceAddress = address;
        }
        if (address == null) {
            return;
        }
        deviceConfig = new DnsServer.DnsConfig(
                netmap,
                servers(SystemDnsService.readResolvConf()).stream()
                        .filter(server -> !server.address().equals(address))
                        .toList());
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

    private static List<Endpoint> servers(String resolvConf) {
        try {
            return NAMESERVER_LINE
                    .matcher(resolvConf)
                    .results()
                    .map(line -> new Endpoint(Address.parse(line.group(1)), DNS_PORT))
                    .toList();
        } catch (IllegalArgumentException e) {
            // Without upstreams, other queries are refused and the C library falls back to its next server.
            return List.of();
        }
    }

    private void register(ResolverRegistration desired, Address address) {
        ResolverRegistration previous = registration;
        registration = desired;
        lastAttemptNanos = System.nanoTime();
        try {
            Endpoint server = listen(address, DnsServer.PORT);
            if (previous != null && previous.resolver() != desired.resolver()) {
                unregister(previous.resolver());
            }
            if (desired.domains().isEmpty()) {
                unregister(desired.resolver());
            } else {
                Endpoint target =
                        desired.resolver() == SystemDnsService.RESOLVCONF ? listen(address, DNS_PORT) : server;
                desired.resolver().register(interfaceName, target, desired.domains());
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
        if (!servers.containsKey(port)) {
            servers.put(port, new DnsServer(endpoint, () -> Objects.requireNonNull(config)));
        }
        return endpoint;
    }

    private void unregister(SystemDnsService resolver) {
        try {
            resolver.unregister(interfaceName);
        } catch (NetworkConfigException e) {
            LOGGER.log(Level.WARNING, e.getMessage());
        }
        Optional.ofNullable(servers.remove(DNS_PORT)).ifPresent(DnsServer::close);
    }

    /** Removes this node's DNS configuration from the host. This includes leftovers from another process. */
    public void clear() {
        hostsFile.update(null);
        unregister(SystemDnsService.detect(managesHostDns ? SystemDnsService.readResolvConf() : ""));
        registration = null;
        release();
    }

    /** Stops the DNS servers and leaves the hosts file unchanged. */
    public void release() {
        servers.values().forEach(DnsServer::close);
        servers.clear();
        stopDeviceServer();
    }
}
