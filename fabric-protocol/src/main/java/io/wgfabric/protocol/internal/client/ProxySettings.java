package io.wgfabric.protocol.internal.client;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP proxy through which this host connects to managers, from {@code HTTPS_PROXY} and {@code NO_PROXY}. Host names
 * are matched as text and never resolved, because only the proxy may be able to resolve them. Immutable.
 */
public final class ProxySettings {
    /** Connects to every manager directly. */
    public static final ProxySettings NONE = new ProxySettings(null, null, List.of());

    /** The variable that names the proxy. Its lower-case form is read if it is unset. */
    public static final String PROXY_VARIABLE = "HTTPS_PROXY";

    private static final String NO_PROXY_VARIABLE = "NO_PROXY";

    /** The JDK drops Basic credentials from a CONNECT request unless this property permits them. It is read once. */
    private static final String DISABLED_SCHEMES_PROPERTY = "jdk.http.auth.tunneling.disabledSchemes";

    private static final Pattern PROXY_URL = Pattern.compile(
            "(?:(?<scheme>[a-z0-9]+)://)?(?:(?<user>.*)@)?(?<host>[a-z0-9_.-]{1,253}|\\[[0-9a-f:.]{2,45}])"
                    + "(?::(?<port>[0-9]{1,5}))?/?",
            Pattern.CASE_INSENSITIVE);

    private static final int DEFAULT_PORT = 80;
    private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.0/8", "::1");

    private final @Nullable String proxy;
    private final @Nullable String credentials;
    private final List<String> exceptions;
    private final Authenticator authenticator = new ProxyAuthenticator();

    private ProxySettings(@Nullable String proxy, @Nullable String credentials, List<String> exceptions) {
        this.proxy = proxy;
        this.credentials = credentials;
        this.exceptions = exceptions;
    }

    /**
     * Returns the settings of this process.
     *
     * @throws ControlPlaneException if the proxy URL is malformed
     */
    public static ProxySettings fromEnvironment() {
        return parse(System.getenv());
    }

    /** Returns the settings for a node. Managers never use a proxy, because replication needs direct connections. */
    public static ProxySettings forRole(NodeRole role) {
        return role == NodeRole.MGMT ? NONE : fromEnvironment();
    }

    static ProxySettings parse(Map<String, String> environment) {
        String url = variable(environment, PROXY_VARIABLE);
        if (url.isEmpty()) {
            return NONE;
        }
        Matcher parts = PROXY_URL.matcher(url);
        if (!parts.matches()) {
            throw invalid("it is not a URL");
        }
        if (parts.group("scheme") != null && !parts.group("scheme").equalsIgnoreCase("http")) {
            throw invalid("only HTTP proxies are supported");
        }
        int port = parts.group("port") == null ? DEFAULT_PORT : Integer.parseInt(parts.group("port"));
        if (port < 1 || port > 65_535) {
            throw invalid("the port is out of range");
        }
        String noProxy = variable(environment, NO_PROXY_VARIABLE).toLowerCase(Locale.ROOT);
        return new ProxySettings(
                parts.group("host") + ":" + port,
                parts.group("user") == null ? null : decodeCredentials(parts.group("user")),
                Stream.concat(LOOPBACK.stream(), Stream.of(noProxy.split("[,\\s]+", -1)))
                        .filter(entry -> !entry.isEmpty())
                        .toList());
    }

    private static String variable(Map<String, String> environment, String name) {
        String value = environment.getOrDefault(name, "").strip();
        return value.isEmpty()
                ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "").strip()
                : value;
    }

    /** Decodes the user information of a URL to {@code USER:PASSWORD}, and lets the JDK send it (RFC 7617). */
    @SuppressWarnings("UnusedException") // the cause quotes part of the password
    private static String decodeCredentials(String userInfo) {
        String credentials;
        try {
            credentials = URLDecoder.decode(userInfo.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw invalid("write a percent sign in the credentials as %25");
        }
        System.getProperties().putIfAbsent(DISABLED_SCHEMES_PROPERTY, "");
        return userInfo.contains(":") ? credentials : credentials + ":";
    }

    /** The message omits the value, which may contain a password. */
    private static ControlPlaneException invalid(String reason) {
        String message = "invalid " + PROXY_VARIABLE + ": " + reason + "; expected http://[USER:PASSWORD@]HOST[:PORT]";
        return new ControlPlaneException(400, "invalid-proxy", message);
    }

    /** Returns the proxy for a manager, or empty for a direct connection. Both are {@code HOST:PORT}. */
    public Optional<String> proxyFor(String manager) {
        return Optional.ofNullable(proxy)
                .filter(any -> exceptions.stream().noneMatch(entry -> matches(entry, manager)));
    }

    /** Returns the {@code HOST:PORT} to which this host connects to reach a manager: its proxy, or the manager. */
    public String nextHop(String manager) {
        return proxyFor(manager).orElse(manager);
    }

    /** Returns the value of the {@code Proxy-Authorization} header, which is a secret. */
    Optional<String> authorization() {
        return Optional.ofNullable(credentials)
                .map(text -> "Basic " + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)));
    }

    /** Prepares a connection to an HTTP or HTTPS URL. The JVM's proxy properties apply if these settings do not. */
    public HttpURLConnection open(URL url) throws IOException {
        String hop = proxyFor(url.getHost() + ":" + (url.getPort() < 0 ? url.getDefaultPort() : url.getPort()))
                .orElse(null);
        if (hop == null) {
            return (HttpURLConnection) url.openConnection();
        }
        var address = InetSocketAddress.createUnresolved(
                UnderlayAddressFinder.hostOf(hop), Integer.parseInt(hop.substring(hop.lastIndexOf(':') + 1)));
        var connection = (HttpURLConnection) url.openConnection(new Proxy(Proxy.Type.HTTP, address));
        connection.setAuthenticator(authenticator);
        return connection;
    }

    private final class ProxyAuthenticator extends Authenticator {
        @Override
        protected @Nullable PasswordAuthentication getPasswordAuthentication() {
            if (credentials == null || getRequestorType() != RequestorType.PROXY) {
                return null;
            }
            String[] parts = credentials.split(":", 2);
            return new PasswordAuthentication(parts[0], parts[1].toCharArray());
        }
    }

    /** Matches an entry of {@code NO_PROXY}: {@code *}, a prefix, or an address or domain with an optional port. */
    private static boolean matches(String entry, String manager) {
        String entryHost = UnderlayAddressFinder.hostOf(entry);
        boolean hasPort = entry.startsWith(entryHost + ":") || entry.contains("]:");
        if (hasPort && !manager.endsWith(entry.substring(entry.lastIndexOf(':')))) {
            return false;
        }
        String host = UnderlayAddressFinder.hostOf(manager).toLowerCase(Locale.ROOT);
        Optional<Prefix> address = parsePrefix(host);
        if (entryHost.equals("*")) {
            return true;
        }
        if (address.isPresent()) {
            return parsePrefix(entryHost)
                    .filter(prefix -> prefix.contains(address.get().address()))
                    .isPresent();
        }
        String domain = entryHost.replaceAll("^\\*?\\.|\\.$", "");
        return ("." + host.replaceFirst("\\.$", "")).endsWith("." + domain);
    }

    private static Optional<Prefix> parsePrefix(String text) {
        try {
            String[] parts = text.split("/", 2);
            Address address = Address.parse(parts[0]);
            return Optional.of(Prefix.of(address, parts.length == 1 ? address.bits() : Integer.parseInt(parts[1])));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
