package io.wgfabric.agent;

import io.wgfabric.agent.names.NameServer;
import io.wgfabric.agent.wireguard.HostResolver;
import io.wgfabric.agent.wireguard.TunnelException;
import io.wgfabric.api.Address;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.GatewaySettings;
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
 * Lets this host's programs find the fabric's names: in its file of names, and by a name server that its resolver is
 * told of. A failure is logged once, and stops nothing else. Level-triggered; used by one thread.
 */
final class HostNames {
    private static final Logger LOGGER = System.getLogger(HostNames.class.getName());
    private static final Pattern SERVER = Pattern.compile("(?m)^nameserver\\s+([0-9a-fA-F.:]+)\\s*$");
    private static final int USUAL_PORT = 53;
    private static final long RETRY_NANOS = Duration.ofSeconds(15).toNanos();

    /** @param link the index of the interface: a resolver forgets what it was told of one that is made anew */
    private record Told(HostResolver resolver, int link, List<String> domains) {}

    private final String interfaceName;
    private final boolean own;
    private final HostsFile file;
    private final Map<Integer, NameServer> servers = new HashMap<>();
    private volatile NameServer.@Nullable Scope scope;
    private volatile NameServer.@Nullable Scope ofDevices;
    private @Nullable NameServer deviceServer;
    private @Nullable Address deviceAddress;
    private String deviceProblem = "";
    private @Nullable Told told;
    private String problem = "";
    private long triedNanos;
    private boolean named;

    /** @param interfaceName null for a node whose tunnel and names are an application's own matter */
    HostNames(@Nullable String interfaceName) {
        this.interfaceName = String.valueOf(interfaceName);
        own = interfaceName != null && !HostsFile.isShared();
        file = new HostsFile(HostsFile.USUAL, this.interfaceName, !own);
    }

    /** @param named whether this host's administrator wants the names; a hub answers its spokes in any case */
    void keep(Netmap netmap, Netmap.Member self, boolean named) throws IOException {
        this.named = named;
        file.keep(named ? netmap : null);
        NetworkInterface link = NetworkInterface.getByName(interfaceName);
        if (link == null || self.addresses().isEmpty()) {
            return;
        }
        Address address = self.addresses().get(0);
        serveDevices(netmap, self);
        String settings = own ? HostResolver.settings() : "";
        HostResolver resolver = HostResolver.of(settings);
        List<Endpoint> others = new ArrayList<>(resolver == HostResolver.RESOLVCONF ? servers(settings) : List.of());
        boolean listed = others.remove(new Endpoint(address, USUAL_PORT));
        scope = new NameServer.Scope(netmap, others);
        List<String> domains = Stream.concat(
                        NameServer.ownDomains(netmap).stream(),
                        netmap.dnsOrDefault().upstreams().stream().map(DnsSettings.Upstream::domain))
                .distinct()
                .toList();
        Told wanted = new Told(resolver, link.getIndex(), named ? domains : List.of());
        boolean lost = !problem.isEmpty() || (named && resolver == HostResolver.RESOLVCONF && !listed);
        if (!wanted.equals(told) || (lost && System.nanoTime() - triedNanos > RETRY_NANOS)) {
            tell(wanted, address);
        }
    }

    /** Takes the names of a configuration in which nothing else has changed since {@link #keep}. */
    void follow(Netmap netmap) {
        file.keep(named ? netmap : null);
        NameServer.Scope before = scope;
        if (before != null) {
            scope = new NameServer.Scope(netmap, before.others());
        }
    }

    /**
     * Answers devices while this node is a gateway. They ask for all names here, so the host's servers get the others.
     */
    private void serveDevices(Netmap netmap, Netmap.Member self) throws IOException {
        GatewaySettings shared = self.isGateway() ? netmap.gateways() : null;
        Address address = shared == null ? null : shared.addresses().get(0);
        if (!Objects.equals(address, deviceAddress)) {
            endDeviceServer();
            deviceAddress = address;
        }
        if (address == null) {
            return;
        }
        ofDevices = new NameServer.Scope(
                netmap,
                servers(HostResolver.settings()).stream()
                        .filter(server -> !server.address().equals(address))
                        .toList());
        if (deviceServer == null && NetworkInterface.getByInetAddress(address.toInetAddress()) != null) {
            try {
                deviceServer =
                        new NameServer(new Endpoint(address, USUAL_PORT), () -> Objects.requireNonNull(ofDevices));
            } catch (IOException e) {
                String why = "devices get no names from this gateway at " + address + ", port 53: " + e.getMessage();
                LOGGER.log(why.equals(deviceProblem) ? Level.DEBUG : Level.WARNING, why);
                deviceProblem = why;
            }
        }
    }

    private void endDeviceServer() {
        Optional.ofNullable(deviceServer).ifPresent(NameServer::close);
        deviceServer = null;
    }

    private static List<Endpoint> servers(String settings) {
        try {
            return SERVER.matcher(settings)
                    .results()
                    .map(line -> new Endpoint(Address.parse(line.group(1)), USUAL_PORT))
                    .toList();
        } catch (IllegalArgumentException e) {
            // Without servers other names are refused, and the C library asks the next one itself.
            return List.of();
        }
    }

    private void tell(Told wanted, Address address) {
        Told before = told;
        told = wanted;
        triedNanos = System.nanoTime();
        try {
            Endpoint server = listen(address, NameServer.PORT);
            if (before != null && before.resolver() != wanted.resolver()) {
                withdraw(before.resolver());
            }
            if (wanted.domains().isEmpty()) {
                withdraw(wanted.resolver());
            } else {
                wanted.resolver()
                        .register(
                                interfaceName,
                                wanted.resolver() == HostResolver.RESOLVCONF ? listen(address, USUAL_PORT) : server,
                                wanted.domains());
            }
            problem = "";
        } catch (IOException | TunnelException e) {
            String why = "this host finds only the names in " + HostsFile.USUAL + ", since it has no name server at "
                    + address + ": " + e.getMessage();
            LOGGER.log(why.equals(problem) ? Level.DEBUG : Level.WARNING, why);
            problem = why;
        }
    }

    private Endpoint listen(Address address, int port) throws IOException {
        Endpoint at = new Endpoint(address, port);
        if (!servers.containsKey(port)) {
            servers.put(port, new NameServer(at, () -> Objects.requireNonNull(scope)));
        }
        return at;
    }

    private void withdraw(HostResolver resolver) {
        try {
            resolver.withdraw(interfaceName);
        } catch (TunnelException e) {
            LOGGER.log(Level.WARNING, e.getMessage());
        }
        Optional.ofNullable(servers.remove(USUAL_PORT)).ifPresent(NameServer::close);
    }

    /** Takes all names away, also those that another process of this node has put there. */
    void clear() {
        file.keep(null);
        withdraw(HostResolver.of(own ? HostResolver.settings() : ""));
        told = null;
        release();
    }

    /** Ends the name server. The file stays, and a resolver that finds the port closed asks its next server at once. */
    void release() {
        servers.values().forEach(NameServer::close);
        servers.clear();
        endDeviceServer();
    }
}
