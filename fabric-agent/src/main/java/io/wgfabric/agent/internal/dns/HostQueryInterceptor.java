package io.wgfabric.agent.internal.dns;

import io.wgfabric.agent.internal.firewall.HostDnsRules;
import io.wgfabric.api.internal.state.DnsRecordType;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Answers the DNS queries of a host that has no resolver service to register with, without changing its resolv.conf. It
 * listens on loopback, so that other names resolve even while the tunnel is down. Level-triggered; not thread-safe.
 */
final class HostQueryInterceptor {
    private static final Logger LOGGER = System.getLogger(HostQueryInterceptor.class.getName());

    private final HostDnsRules rules;

    private final Supplier<DnsServer.DnsConfig> config;

    private final Map<Address, DnsServer> listeners = new HashMap<>();

    private boolean hasFailed;

    HostQueryInterceptor(HostDnsRules rules, Supplier<DnsServer.DnsConfig> config) {
        this.rules = rules;
        this.config = config;
    }

    /** Returns whether the cluster has names that a hosts file cannot provide. Otherwise, the host's DNS is left alone. */
    static boolean isNeeded(Netmap netmap) {
        DnsSettings dns = netmap.dnsOrDefault();
        return netmap.spoke() != null
                || !dns.upstreams().isEmpty()
                || dns.records().stream()
                        .anyMatch(record -> !record.name().isHostName()
                                || record.type() == DnsRecordType.SRV
                                || record.type() == DnsRecordType.TXT);
    }

    /** Takes over the queries for exactly these servers. A failure is logged once, and the next call retries. */
    void intercept(List<Endpoint> servers) {
        // A cache on this host may forward to the other servers, which must not lead back to the agent.
        boolean hasCache = servers.stream().anyMatch(server -> isOnThisHost(server.address()));
        Map<Address, Integer> ports = new HashMap<>();
        for (Endpoint server : servers) {
            try {
                if (!hasCache || isOnThisHost(server.address())) {
                    ports.put(
                            server.address(),
                            listen(Address.parse(server.address().isV4() ? "127.0.0.1" : "::1")));
                }
            } catch (IOException e) {
                LOGGER.log(
                        hasFailed ? Level.DEBUG : Level.WARNING,
                        "Cannot answer the DNS queries for {0}: {1}",
                        server,
                        e.getMessage());
                hasFailed = true;
            }
        }
        rules.apply(ports);
        if (ports.isEmpty()) {
            close();
        }
    }

    private int listen(Address loopback) throws IOException {
        DnsServer listener = listeners.get(loopback);
        if (listener == null) {
            listener = new DnsServer(loopback, 0, config, _ -> true, () -> new DnsResolver(new MarkedDnsTransport()));
            listeners.put(loopback, listener);
        }
        return listener.port();
    }

    private static boolean isOnThisHost(Address address) {
        try {
            return address.isLoopback() || NetworkInterface.getByInetAddress(address.toInetAddress()) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    void close() {
        listeners.values().forEach(DnsServer::close);
        listeners.clear();
    }
}
