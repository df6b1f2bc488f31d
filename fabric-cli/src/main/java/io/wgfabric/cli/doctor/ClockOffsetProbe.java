package io.wgfabric.cli.doctor;

import io.wgfabric.protocol.internal.client.ManagerHttpClient;
import io.wgfabric.protocol.internal.client.ProxySettings;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Measures a manager's clock offset, even when the skew is so large that other requests fail. */
final class ClockOffsetProbe {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final ManagerHttpClient client;
    private final InstantSource clock;

    ClockOffsetProbe(ClusterTrustManager trust, ProxySettings proxies, InstantSource clock) {
        this.clock = clock;
        client = new ManagerHttpClient(
                TlsContexts.context(new ExpiryIgnoringTrustManager(trust)), TIMEOUT, proxies, manager -> false);
    }

    /**
     * Returns how far a manager's clock is ahead of the local clock. Accurate to about a second. Sends no secrets.
     * Returns empty if the manager is unreachable, is not in the cluster or reports no time.
     */
    Optional<Duration> offset(String manager) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("https://" + manager + "/healthz"))
                .timeout(TIMEOUT)
                .build();
        try {
            // The first request may wait for dead addresses, which would distort the measurement.
            client.send(request, BodyHandlers.discarding());
            Instant sentAt = clock.instant();
            HttpResponse<Void> response = client.send(request, BodyHandlers.discarding());
            Instant receivedAt = clock.instant();
            return response.headers().firstValue("Date").map(header -> offset(header, sentAt, receivedAt));
        } catch (IOException | DateTimeException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    /**
     * Computes a server's clock offset from an HTTP {@code Date} header. Compares it with the midpoint of the round
     * trip. Adds 0.5 s because HTTP dates are truncated.
     */
    static Duration offset(String date, Instant sentAt, Instant receivedAt) {
        Instant remoteTime =
                ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant();
        Instant midpoint = sentAt.plus(Duration.between(sentAt, receivedAt).dividedBy(2));
        return Duration.between(midpoint, remoteTime.plusMillis(500));
    }

    /**
     * A TLS trust manager that ignores the validity dates of manager certificates. The local clock or the manager's
     * clock may be wrong.
     */
    private static final class ExpiryIgnoringTrustManager extends X509ExtendedTrustManager {
        private final ClusterTrustManager trust;

        ExpiryIgnoringTrustManager(ClusterTrustManager trust) {
            this.trust = trust;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            var unused = trust.verifyIgnoringValidity(chain);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            checkServerTrusted(chain, authType);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            checkServerTrusted(chain, authType);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            throw new CertificateException("internal error: the clock check cannot act as a TLS server");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return trust.getAcceptedIssuers();
        }
    }
}
