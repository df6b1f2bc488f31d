package io.wgfabric.protocol.internal.client;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.crypto.ClusterClientHello;
import io.wgfabric.protocol.internal.crypto.ProvisionalCertificate;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpTimeoutException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP/2 requests to managers, directly or through a proxy. Unlike the JDK's client, which uses only the first
 * address of a host name, it tries each address of the manager or proxy, and keeps using the one that works.
 * Thread-safe.
 */
public final class ManagerHttpClient {
    private static final int PROXY_AUTHENTICATION_REQUIRED = 407;
    private static final String AUTHENTICATION_FAILED =
            "requires authentication; check the user and password in " + ProxySettings.PROXY_VARIABLE;

    /** The maximum size of each cache, which grows only if addresses keep changing. */
    private static final int MAX_CACHE_ENTRIES = 64;

    /** The address to try first for each host. What one client learns holds for all. */
    private static final Map<String, InetAddress> PREFERRED = new ConcurrentHashMap<>();

    /** Thrown if no connection through the proxy could be established. The request was not sent. */
    static final class ProxyException extends IOException {
        private static final long serialVersionUID = 1L;

        ProxyException(String proxy, String reason, @Nullable Throwable cause) {
            super("proxy " + proxy + " " + reason, cause);
        }
    }

    /**
     * The settings that the JDK fixes per client.
     *
     * @param serverName the name to send in the TLS handshake (SNI) if the URI has an address in its place
     */
    private record ClientKey(
            @Nullable InetSocketAddress proxy, @Nullable String serverName) {}

    /**
     * One way to send a request.
     *
     * @param address the address to connect to; null if the name does not resolve, but a connection may still be open
     */
    private record Attempt(
            String host,
            @Nullable InetAddress address,
            @Nullable String proxy,
            ClientKey key,
            HttpRequest request) {}

    private final HttpClientGroup group;
    private final SSLContext tls;
    private final Duration connectTimeout;
    private final ProxySettings proxies;
    private final Predicate<String> isDirect;
    private final Map<ClientKey, HttpClient> clients = new ConcurrentHashMap<>();
    private volatile @Nullable String issuedCertificate;

    /**
     * @param connectTimeout the timeout for each address
     * @param isDirect matches the managers ({@code HOST:PORT}) that are never reached through the proxy
     */
    public ManagerHttpClient(
            SSLContext tls, Duration connectTimeout, ProxySettings proxies, Predicate<String> isDirect) {
        this(new HttpClientGroup(), tls, connectTimeout, proxies, isDirect);
    }

    ManagerHttpClient(
            HttpClientGroup group,
            SSLContext tls,
            Duration connectTimeout,
            ProxySettings proxies,
            Predicate<String> isDirect) {
        this.group = group;
        this.tls = tls;
        this.connectTimeout = connectTimeout;
        this.proxies = proxies;
        this.isDirect = isDirect;
    }

    /** Sends a request, moving on to the next address as long as the request has not been sent. */
    public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> handler)
            throws IOException, InterruptedException {
        List<Attempt> attempts = attempts(request);
        IOException reported = null;
        for (Attempt attempt : attempts) {
            HttpClient client = client(attempt.key());
            try {
                return accept(attempt, client.send(attempt.request(), handler));
            } catch (IOException e) {
                IOException failure = explain(attempt, e);
                if (!isConnectFailure(failure)) {
                    if (failure instanceof HttpTimeoutException) {
                        // The connection may be dead, and the JDK would keep using it.
                        clients.remove(attempt.key(), client);
                    }
                    throw failure;
                }
                // Report the attempt that got furthest. An address without a route says least.
                reported = reported == null || !(e instanceof ConnectException) ? failure : reported;
            }
        }
        throw Objects.requireNonNull(reported);
    }

    /** Sends a request to one address. If the connection fails, the next request uses the next address. */
    public <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, BodyHandler<T> handler) {
        List<Attempt> attempts = attempts(request);
        Attempt attempt = attempts.get(0);
        HttpClient client = client(attempt.key());
        return client.sendAsync(attempt.request(), handler).handle((response, thrown) -> {
            try {
                if (thrown == null) {
                    return accept(attempt, response);
                }
                Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
                throw cause instanceof IOException io ? explain(attempt, io) : new IOException(cause);
            } catch (IOException e) {
                if (isConnectFailure(e)) {
                    prefer(attempts.get(1 % attempts.size()));
                }
                throw new CompletionException(e);
            }
        });
    }

    /** Discards all pooled connections. Open streams continue. */
    void discardConnections() {
        clients.clear();
    }

    /** Adds a certificate to all further requests; see {@link ProvisionalCertificate}. */
    void setIssuedCertificate(X509Certificate certificate) {
        issuedCertificate = ProvisionalCertificate.toHeader(certificate);
    }

    private List<Attempt> attempts(HttpRequest original) {
        String certificate = issuedCertificate;
        HttpRequest request = certificate == null
                ? original
                : HttpRequest.newBuilder(original, (name, value) -> true)
                        .header(ProvisionalCertificate.HEADER, certificate)
                        .build();
        String manager = request.uri().getRawAuthority();
        Optional<String> proxy = proxies.proxyFor(manager).filter(any -> !isDirect.test(manager));
        String host = UnderlayAddressFinder.hostOf(proxy.orElse(manager));
        List<InetAddress> resolved = resolve(host);
        InetAddress last = PREFERRED.get(host);
        List<@Nullable InetAddress> addresses = new ArrayList<>(resolved);
        if (addresses.isEmpty()) {
            addresses.add(last);
        }
        Collections.rotate(addresses, -Math.max(0, addresses.indexOf(last)));
        List<Attempt> attempts = new ArrayList<>();
        for (InetAddress address : addresses) {
            if (proxy.isPresent()) {
                attempts.add(throughProxy(request, proxy.get(), host, address));
            } else if (address == null || resolved.indexOf(address) == 0) {
                attempts.add(new Attempt(host, address, null, new ClientKey(null, null), request));
            } else {
                attempts.add(new Attempt(host, address, null, new ClientKey(null, host), toAddress(request, address)));
            }
        }
        return attempts;
    }

    private static List<InetAddress> resolve(String host) {
        try {
            return UnderlayAddressFinder.connectableAddresses(host);
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    private Attempt throughProxy(HttpRequest request, String proxy, String host, @Nullable InetAddress address) {
        int port = Integer.parseInt(proxy.substring(proxy.lastIndexOf(':') + 1));
        InetSocketAddress socketAddress =
                address == null ? InetSocketAddress.createUnresolved(host, port) : new InetSocketAddress(address, port);
        HttpRequest.Builder builder = HttpRequest.newBuilder(request, (name, value) -> true);
        // The JDK sends this header only in the CONNECT request.
        proxies.authorization().ifPresent(value -> builder.header("Proxy-Authorization", value));
        return new Attempt(host, address, proxy, new ClientKey(socketAddress, null), builder.build());
    }

    private static HttpRequest toAddress(HttpRequest request, InetAddress address) {
        URI uri = request.uri();
        String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
        Endpoint endpoint = new Endpoint(Address.of(address), uri.getPort());
        return HttpRequest.newBuilder(request, (name, value) -> true)
                .uri(URI.create("https://" + endpoint + uri.getRawPath() + query))
                .build();
    }

    private HttpClient client(ClientKey key) {
        if (clients.size() > MAX_CACHE_ENTRIES) {
            clients.clear();
        }
        return clients.computeIfAbsent(key, this::newClient);
    }

    private HttpClient newClient(ClientKey key) {
        HttpClient.Builder builder = HttpClient.newBuilder()
                .sslContext(tls)
                .version(HttpClient.Version.HTTP_2)
                .connectTimeout(connectTimeout)
                .proxy(key.proxy() == null ? HttpClient.Builder.NO_PROXY : ProxySelector.of(key.proxy()))
                // These tasks never block on a manager and cost less than a handoff to another thread.
                .executor(Runnable::run);
        SSLParameters parameters = ClusterClientHello.parameters(tls);
        if (key.serverName() != null) {
            parameters.setServerNames(List.of(new SNIHostName(key.serverName().replaceFirst("\\.$", ""))));
        }
        return group.add(builder.sslParameters(parameters).build());
    }

    private <T> HttpResponse<T> accept(Attempt attempt, HttpResponse<T> response) throws IOException {
        if (attempt.proxy() != null && response.statusCode() == PROXY_AUTHENTICATION_REQUIRED) {
            if (response.body() instanceof Closeable body) {
                body.close();
            }
            throw new ProxyException(attempt.proxy(), AUTHENTICATION_FAILED, null);
        }
        prefer(attempt);
        return response;
    }

    private void prefer(Attempt attempt) {
        if (PREFERRED.size() > MAX_CACHE_ENTRIES) {
            PREFERRED.clear();
        }
        if (attempt.address() != null) {
            PREFERRED.put(attempt.host(), attempt.address());
        }
    }

    /** Attributes a failure to the proxy where it applies. The JDK marks a failed CONNECT only by its message. */
    private static IOException explain(Attempt attempt, IOException failure) {
        String proxy = attempt.proxy();
        String message = String.valueOf(failure.getMessage());
        if (proxy == null) {
            return failure;
        }
        if (message.startsWith("Tunnel failed") && message.endsWith(" 401")) {
            return new ProxyException(proxy, AUTHENTICATION_FAILED, failure);
        }
        if (message.startsWith("Tunnel failed")) {
            String reason = "returned HTTP status " + message.replaceAll("\\D", "")
                    + "; check that the manager is running and that the proxy allows CONNECT to its port";
            return new ProxyException(proxy, reason, failure);
        }
        if (failure instanceof HttpConnectTimeoutException) {
            return new ProxyException(proxy, "did not connect in time", failure);
        }
        return failure instanceof ConnectException
                ? new ProxyException(proxy, "is unreachable; check " + ProxySettings.PROXY_VARIABLE, failure)
                : failure;
    }

    private static boolean isConnectFailure(IOException failure) {
        return failure instanceof ConnectException
                || failure instanceof HttpConnectTimeoutException
                || failure instanceof SSLHandshakeException
                || failure instanceof ProxyException;
    }
}
