package io.wgfabric.agent.internal.dns;

import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes overlay names on this host without changing what any other name resolves to. It writes the hosts file and
 * decides for the DNS server. Thread-safe.
 *
 * <p>A name is withheld if the host has its own use for it: in the hosts file, as its host name, as an underlay address
 * or {@linkplain ShortNameChecker in DNS}. Listing overlay names last would not suffice, because resolvers merge the
 * entries of the hosts file, prefer them to DNS, and continue the search if a name lacks the requested address family.
 */
final class HostNamePublisher implements DnsServer.HostNames, AutoCloseable {
    private static final Logger LOGGER = System.getLogger(HostNamePublisher.class.getName());

    /**
     * The state of the host.
     *
     * @param underlayHosts the hosts that this node advertises or reaches managers at
     * @param addresses the overlay addresses that the host can use
     */
    record Host(String hostname, List<String> underlayHosts, HostResolverConfig resolver, List<Address> addresses) {}

    private record Input(Netmap netmap, Host host, Set<String> hostsFileNames) {}

    private final HostsFile hostsFile;
    private @Nullable Input input;
    private Map<String, List<Address>> names = Map.of();

    /** The short form of each name that has one. */
    private Map<String, String> shortForms = Map.of();

    private List<HostsFile.Entry> entries = List.of();
    private volatile @Nullable ShortNameChecker checker;
    private volatile Set<String> taken = Set.of();

    /** The cluster domain, if the host uses it outside the overlay too. */
    private volatile @Nullable String sharedDomain;

    HostNamePublisher(HostsFile hostsFile) {
        this.hostsFile = hostsFile;
    }

    synchronized void publish(Netmap netmap, Host host) {
        String domain = netmap.dnsOrDefault().domain();
        hostsFile.setDomain(domain);
        Input current = new Input(netmap, host, hostsFile.hostNames());
        if (current.equals(input)) {
            hostsFile.update(entries);
            return;
        }
        input = current;
        List<String> underlay = Stream.concat(host.underlayHosts().stream(), netmap.underlayEndpoints().stream())
                .map(HostNamePublisher::normalize)
                .toList();
        Set<String> inUse = new HashSet<>(current.hostsFileNames());
        inUse.addAll(underlay);
        inUse.add(host.hostname().split("\\.", 2)[0]);
        taken = inUse;

        boolean shared = !domain.equals(DnsSettings.DEFAULT.domain())
                && Stream.concat(underlay.stream(), host.resolver().searchDomains().stream())
                        .anyMatch(name -> isWithin(name, domain));
        if (shared && !domain.equals(sharedDomain)) {
            String format = "This host also uses the domain {0} outside the overlay, so its own DNS servers take"
                    + " precedence there; choose another domain with ''fabric dns domain''";
            LOGGER.log(Level.WARNING, format, domain);
        }
        sharedDomain = shared ? domain : null;

        HostResolverConfig resolver = shared ? host.resolver().withSearchDomain(domain) : host.resolver();
        names = OverlayNames.of(netmap, host.addresses());
        if (checker == null) {
            checker = new ShortNameChecker(resolver, hostsFile.publishedNames(), this::write);
        }
        shortForms = OverlayNames.shortForms(netmap, host.addresses(), names.keySet());
        Map<String, List<Address>> shortNames = new LinkedHashMap<>();
        shortForms.forEach((name, shortName) -> shortNames.put(shortName, Objects.requireNonNull(names.get(name))));
        checker.track(resolver, shortNames);
        write();
    }

    /** Returns the host of {@code HOST} or {@code HOST:PORT} in lower case, without a trailing dot. */
    static String normalize(String endpoint) {
        return UnderlayAddressFinder.hostOf(endpoint).toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    }

    private static boolean isWithin(String name, @Nullable String domain) {
        return domain != null && ("." + name).endsWith("." + domain);
    }

    private synchronized void write() {
        ShortNameChecker shortNames = checker;
        if (input == null || shortNames == null) {
            return;
        }
        String domain = input.netmap().dnsOrDefault().domain();
        List<HostsFile.Entry> updated = new ArrayList<>();
        names.forEach((name, addresses) -> {
            String qualified = name + "." + domain;
            String shortName = shortForms.get(name);
            boolean available = shortName != null && !taken.contains(shortName) && shortNames.isAvailable(shortName);
            if (!taken.contains(qualified) && (available || sharedDomain == null)) {
                // Reverse lookups return the first name.
                updated.add(new HostsFile.Entry(addresses, available ? qualified + " " + shortName : qualified));
            }
        });
        entries = updated;
        hostsFile.update(entries);
    }

    @Override
    public boolean isTaken(String name) {
        return taken.contains(name) || isWithin(name, sharedDomain);
    }

    @Override
    public CompletableFuture<Boolean> allowsShortName(String name) {
        ShortNameChecker shortNames = checker;
        return shortNames == null || taken.contains(name)
                ? CompletableFuture.completedFuture(false)
                : shortNames.check(name);
    }

    /** Removes all overlay names from the hosts file. */
    synchronized void clear() {
        close();
        hostsFile.update(List.of());
    }

    /** Stops checking names until the next {@link #publish}, and leaves the hosts file unchanged. */
    @Override
    public synchronized void close() {
        Optional.ofNullable(checker).ifPresent(ShortNameChecker::close);
        checker = null;
        input = null;
    }
}
