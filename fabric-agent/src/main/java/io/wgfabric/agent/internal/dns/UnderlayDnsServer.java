package io.wgfabric.agent.internal.dns;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves overlay names to resolvers outside the overlay, such as the CoreDNS of a Kubernetes cluster. Its clients can
 * resolve the cluster domain and the split DNS domains as this node does, in the address family of the listen address.
 * Other names are refused, and other clients get no response. Level-triggered; not thread-safe.
 */
final class UnderlayDnsServer implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(UnderlayDnsServer.class.getName());

    /** The names that this host uses itself mean nothing to the clients, which have their own search domains. */
    private static final DnsServer.HostNames NO_HOST_NAMES = new DnsServer.HostNames() {
        @Override
        public boolean isTaken(String name) {
            return false;
        }

        @Override
        public CompletableFuture<Boolean> allowsShortName(String name) {
            return CompletableFuture.completedFuture(false);
        }
    };

    private final Address address;
    private final List<Prefix> clients;
    private volatile DnsServer.@Nullable DnsConfig config;
    private @Nullable DnsServer server;
    private boolean failed;

    private UnderlayDnsServer(Address address, List<Prefix> clients) {
        this.address = address;
        this.clients = List.copyOf(clients);
    }

    /**
     * Returns the server that {@code FABRIC_DNS_ADDRESS} and {@code FABRIC_DNS_CLIENTS} configure, if any.
     *
     * @throws IllegalArgumentException if a value is malformed, or if there is an address but no client
     */
    static Optional<UnderlayDnsServer> fromEnvironment(Map<String, String> environment) {
        String address = environment.getOrDefault("FABRIC_DNS_ADDRESS", "");
        String clients = environment.getOrDefault("FABRIC_DNS_CLIENTS", "");
        if (address.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new UnderlayDnsServer(
                    Address.parse(address),
                    Stream.of(clients.split(",", -1)).map(Prefix::parse).toList()));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "FABRIC_DNS_ADDRESS must be an IP address, and FABRIC_DNS_CLIENTS"
                            + " a comma-separated list of subnets: " + e.getMessage(),
                    e);
        }
    }

    /** Serves the names of this netmap on {@link DnsServer#PORT}. A failure is logged once, and the next call retries. */
    void update(Netmap netmap) {
        config = new DnsServer.DnsConfig(netmap, List.of(), List.of(address), NO_HOST_NAMES);
        if (server != null) {
            return;
        }
        Endpoint endpoint = new Endpoint(address, DnsServer.PORT);
        try {
            server = new DnsServer(
                    endpoint,
                    () -> Objects.requireNonNull(config),
                    from -> clients.stream().anyMatch(subnet -> subnet.contains(from)));
        } catch (IOException e) {
            String format = "Cannot serve DNS on {0}; check FABRIC_DNS_ADDRESS: {1}";
            LOGGER.log(failed ? Level.DEBUG : Level.WARNING, format, endpoint, e.getMessage());
            failed = true;
        }
    }

    @Override
    public void close() {
        Optional.ofNullable(server).ifPresent(DnsServer::close);
        server = null;
    }
}
