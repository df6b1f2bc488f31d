package io.wgfabric.spring;

import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.PatternMatchUtils;
import org.springframework.util.StringUtils;

/**
 * The properties {@code fabric.peer.*}.
 *
 * @param enabled Whether the application is a peer. By default it is, unless it configures only a manager.
 * @param detached Whether the peer joins no cluster, and the web server listens on loopback. By default, only in a SpringBootTest. A training run is always detached.
 * @param token Join token. It must be ephemeral unless there is a data directory.
 * @param tokenFile File that contains the join token.
 * @param idTokenFile File with a JWT from the workload's platform, instead of a token. Requires the pin and managers.
 * @param pin Public fingerprint of the cluster, from 'fabric token rules'.
 * @param managers Managers (HOST:PORT) to try before those that the token or the data directory lists.
 * @param name Node name to request. By default, the hostname.
 * @param dataDirectory Directory that keeps the node's identity between runs. By default, it stays in memory.
 * @param startTimeout How long to wait for the tunnel after joining, such as for an approval.
 * @param services Services to announce while the application is ready.
 */
@ConfigurationProperties("fabric.peer")
record FabricPeerProperties(
        @Nullable Boolean enabled,
        @Nullable Boolean detached,
        @Nullable String token,
        @Nullable File tokenFile,
        @Nullable File idTokenFile,
        @Nullable String pin,
        @DefaultValue List<String> managers,
        @Nullable String name,
        @Nullable File dataDirectory,
        @DefaultValue("30s") Duration startTimeout,
        @DefaultValue List<String> services,
        @DefaultValue Server server,
        @DefaultValue Security security,
        @DefaultValue Clients clients) {

    enum Listen {
        OVERLAY,
        BOTH,
        HOST
    }

    /**
     * @param listen Where the web server listens on server.port.
     * @param hostPorts Other TCP ports that the application may open on the host's network. An asterisk matches any text.
     */
    record Server(
            @DefaultValue("overlay") Listen listen,
            @DefaultValue List<String> hostPorts) {}

    /** @param enabled Whether a request is authenticated as the calling node, unless a user has logged in. */
    record Security(@DefaultValue("false") boolean enabled) {}

    /**
     * @param http Whether the HTTP clients that Spring Boot builds can reach the overlay.
     * @param overlayHosts Additional hosts to reach through the overlay. An asterisk matches any text.
     * @param directHosts Hosts to reach through the host's network, whatever their name. An asterisk matches any text.
     * @param uncheckedProperties Properties that may name an overlay host, because their client uses the peer or they configure no client. An asterisk matches any text.
     */
    record Clients(
            @DefaultValue("true") boolean http,
            @DefaultValue List<String> overlayHosts,
            @DefaultValue List<String> directHosts,
            @DefaultValue List<String> uncheckedProperties) {
        private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d+){3}|::1");

        /** Asks the peer last, because the beans that it depends on may have clients too. */
        boolean usesOverlay(Predicate<String> isOverlayHost, String host) {
            String name = StringUtils.trimTrailingCharacter(StringUtils.deleteAny(host, "[]"), '.');
            if (matches(directHosts, name)) {
                return false;
            }
            return matches(overlayHosts, name) || (!LOOPBACK.matcher(name).matches() && isOverlayHost.test(name));
        }

        private static boolean matches(List<String> patterns, String name) {
            return patterns.stream().anyMatch(pattern -> PatternMatchUtils.simpleMatchIgnoreCase(pattern, name));
        }
    }

    /** Omits the token. */
    @Override
    public String toString() {
        return "FabricPeerProperties[name=" + name + "]";
    }
}
