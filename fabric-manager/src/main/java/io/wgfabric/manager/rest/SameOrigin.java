package io.wgfabric.manager.rest;

import io.wgfabric.core.wire.ProblemType;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Accepts a browser's cookie only for requests of our own page. Another site can make a browser send a request, but not
 * with a header of its own, and the browser says where a request comes from. One of the two checks would be enough; the
 * cookie is {@code SameSite=Strict} besides.
 */
final class SameOrigin {
    /** The header that our page sends; a form or an image cannot. Without it a request of a browser changes nothing. */
    static final String HEADER = "Fabric-Page";

    private static final Set<String> READS = Set.of("GET", "HEAD");

    private SameOrigin() {}

    /** @throws ProblemException if another site may have made the browser ask */
    static void require(Exchange exchange) {
        if (!isOwn(
                READS.contains(exchange.request().method()),
                exchange.header(HEADER),
                exchange.header("Sec-Fetch-Site"),
                exchange.header("Origin"),
                origin(exchange))) {
            throw new ProblemException(
                    403,
                    ProblemType.CROSS_SITE,
                    "a session counts for this manager's own page alone; programs use a credential");
        }
    }

    /**
     * Returns the origin of this manager as the client calls it (RFC 6454 section 6.2); the port of https is left out.
     */
    static String origin(Exchange exchange) {
        return "https://" + String.valueOf(exchange.header("Host")).replaceFirst(":443$", "");
    }

    /**
     * @param site {@code Sec-Fetch-Site} (W3C Fetch Metadata), which no script can set
     * @param own the origin of this manager, as the client calls it
     */
    static boolean isOwn(
            boolean read, @Nullable String header, @Nullable String site, @Nullable String origin, String own) {
        boolean fromHere = site == null || site.equals("same-origin") || (read && site.equals("none"));
        boolean sameOrigin = origin == null || origin.equals(own);
        return fromHere && sameOrigin && (read || (header != null && (site != null || origin != null)));
    }
}
