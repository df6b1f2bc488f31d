package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.ProblemType;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Prevents cross-site request forgery by accepting session cookies only from the web UI. Another site cannot add a
 * custom header to a request, and the browser reports the request's origin. Either check would suffice; the cookie is
 * also {@code SameSite=Strict}.
 */
public final class CsrfGuard {
    /**
     * The CSRF protection header. The web UI sends it with every write request, and a cross-site form or image cannot.
     */
    public static final String HEADER = "Fabric-CSRF";

    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD");

    private CsrfGuard() {}

    public static void requireSameOrigin(RestExchange exchange) {
        String origin = exchange.header("Origin");
        // The web UI also works at the manager's own address, so that it remains available if the proxy fails.
        String expected = hostOrigin(exchange).equals(origin) ? hostOrigin(exchange) : origin(exchange);
        if (!isSameOrigin(
                SAFE_METHODS.contains(exchange.request().method()),
                exchange.header(HEADER),
                exchange.header("Sec-Fetch-Site"),
                origin,
                expected)) {
            throw new ProblemDetailsException(
                    403,
                    ProblemType.CROSS_SITE,
                    "cross-site request rejected: session cookies work only in the web UI"
                            + "; behind a reverse proxy, set the manager's --public-url");
        }
    }

    /** Returns the origin for links and redirects: the public URL or, without one, the origin of the request. */
    public static String origin(RestExchange exchange) {
        return Objects.requireNonNullElse(exchange.publicUrl(), hostOrigin(exchange));
    }

    /** Omits the default port (RFC 6454 section 6.2). */
    private static String hostOrigin(RestExchange exchange) {
        return "https://" + String.valueOf(exchange.header("Host")).replaceFirst(":443$", "");
    }

    /** Returns whether the {@code Origin} and {@code Sec-Fetch-Site} headers indicate a same-origin request. */
    static boolean isSameOrigin(
            boolean read, @Nullable String header, @Nullable String site, @Nullable String origin, String ownOrigin) {
        boolean siteAllowed = site == null || site.equals("same-origin") || (read && site.equals("none"));
        boolean sameOrigin = origin == null || origin.equals(ownOrigin);
        return siteAllowed && sameOrigin && (read || (header != null && (site != null || origin != null)));
    }
}
