package io.wgfabric.agent.internal.dns;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.PrivilegedHelper;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The kinds of service that manage a host's DNS configuration. The agent registers its DNS server with one. */
enum SystemDnsService {
    /** Split DNS through systemd-resolved. Only the overlay's domains go to the server on the overlay link. */
    RESOLVED,
    /** The host resolves names through NetworkManager's dnsmasq. It supports split DNS. */
    NETWORK_MANAGER,
    /**
     * The host uses resolvconf. It has no split DNS, so the agent is the first name server and forwards other queries.
     */
    RESOLVCONF,
    /**
     * The host has no supported resolver. Another program manages {@code /etc/resolv.conf}, so the agent does not
     * change that file, and {@linkplain HostQueryInterceptor intercepts queries} instead.
     */
    NONE;

    static final Path RESOLV_CONF = Path.of("/etc/resolv.conf");
    private static final ProcessRunner RUNNER = new ProcessRunner(List.of());

    /** Returns the contents of resolv.conf(5), or an empty string if it cannot be read. */
    public static String readResolvConf() {
        try {
            return Files.readString(RESOLV_CONF, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }

    /** Detects the active DNS manager from the contents of resolv.conf and the running services. */
    public static SystemDnsService detect(String resolvConf) {
        if (resolvConf.contains("nameserver 127.0.0.53") && Files.isDirectory(Path.of("/run/systemd/resolve"))) {
            return RESOLVED;
        }
        if (resolvConf.contains("nameserver 127.") && Files.exists(Path.of("/run/NetworkManager/dnsmasq.pid"))) {
            return NETWORK_MANAGER;
        }
        // A caching resolver on loopback would forward queries to the agent, which would have no upstream.
        boolean managedByResolvconf = resolvConf.contains("by resolvconf")
                && !resolvConf.contains("nameserver 127.")
                && !resolvConf.contains("nameserver ::1");
        return managedByResolvconf && Files.isDirectory(Path.of("/run/resolvconf")) ? RESOLVCONF : NONE;
    }

    /**
     * Registers the agent's DNS server with this resolver.
     *
     * @param domains the overlay's search domain, followed by all other domains that the server handles
     * @param defaultRoute whether the server also receives other queries. A resolver needs this to reach an exit node if
     *     its own queries are bound to an interface, and so cannot be redirected.
     * @throws NetworkConfigException if the resolver rejects the configuration
     */
    public void register(String interfaceName, Endpoint server, List<String> domains, boolean defaultRoute) {
        switch (this) {
            case RESOLVED -> {
                // Set the server last. Until default-route is off, it would receive all queries.
                run("", "resolvectl default-route " + interfaceName + (defaultRoute ? " yes" : " no"));
                run("", "resolvectl domain " + interfaceName + " " + String.join(" ~", domains));
                run("", "resolvectl dnssec " + interfaceName + " no");
                run("", "resolvectl dnsovertls " + interfaceName + " no");
                run("", "resolvectl dns " + interfaceName + " " + server);
            }
            case NETWORK_MANAGER -> {
                String target = server.address() + "#" + server.port();
                configureDnsmasq(
                        interfaceName,
                        "server=/" + String.join("/", domains) + "/" + target + "\n"
                                + (defaultRoute ? "server=" + target + "\n" : ""));
            }
            case RESOLVCONF -> {
                String entry = "nameserver " + server.address() + "\nsearch " + domains.get(0) + "\n";
                run(entry, "resolvconf -a " + new HostResources(interfaceName).resolvconfRecord());
            }
            case NONE -> {}
        }
    }

    /** Removes the agent's DNS server from the host's resolver. Does nothing if it is not registered. */
    public void unregister(String interfaceName) {
        switch (this) {
            case RESOLVED -> tryRun("", "resolvectl revert " + interfaceName);
            case NETWORK_MANAGER -> configureDnsmasq(interfaceName, "");
            case RESOLVCONF -> tryRun("", "resolvconf -d " + new HostResources(interfaceName).resolvconfRecord());
            case NONE -> {}
        }
    }

    private static void configureDnsmasq(String interfaceName, String config) {
        Path file = new HostResources(interfaceName).dnsmasqFile();
        try {
            if (config.isEmpty() && !Files.exists(file)) {
                return;
            }
            if (PrivilegedHelper.isConfigured()) {
                PrivilegedHelper.request("write-dnsmasq " + interfaceName, config.getBytes(StandardCharsets.US_ASCII));
            } else if (config.isEmpty()) {
                Files.delete(file);
            } else {
                Files.writeString(file, config);
            }
        } catch (IOException e) {
            throw new NetworkConfigException("cannot write " + file + ": " + FileErrors.reason(e), e);
        }
        run("", "nmcli general reload dns-full");
    }

    private static ProcessRunner.Result tryRun(String input, String command) {
        return PrivilegedHelper.run(RUNNER, List.of(command.split(" ", -1)), input.getBytes(StandardCharsets.US_ASCII));
    }

    private static void run(String input, String command) {
        ProcessRunner.Result result = tryRun(input, command);
        if (!result.isSuccess()) {
            throw new NetworkConfigException("'" + command + "' failed: " + result.errorMessage());
        }
    }
}
