package io.wgfabric.protocol.internal.client;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Remedy;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.remedy.HasRemedy;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Thrown when a manager rejects a request or no manager is reachable. The message is a single line for an operator.
 *
 * <p>A rejected request fails again if it is retried. If no manager was reachable or the outcome is unknown, the
 * request can be retried with the same request ID.
 */
public final class ControlPlaneException extends RuntimeException implements HasRemedy {
    private static final long serialVersionUID = 1L;

    private static final int NOT_FOUND = 404;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int SERVICE_UNAVAILABLE = 503;

    /** The JDK's message for a connection that was closed during the TLS handshake. */
    private static final String HANDSHAKE_TERMINATED = "Remote host terminated the handshake";

    /** The alert with which a manager sheds a handshake. The JDK reports it only in a message, and under a wrong name. */
    private static final Pattern OVERLOAD_ALERT = Pattern.compile("user_canceled|Received fatal close_notify alert");

    /** The alerts of a server that has no certificate for the requested name, only an RSA key, or no TLS 1.3. */
    private static final Pattern FOREIGN_SERVER_ALERT =
            Pattern.compile("alert: (handshake_failure|internal_error|unrecognized_name|protocol_version)$");

    /** The alerts of a server that refuses a client certificate, which the API port never does. */
    private static final Pattern CLIENT_CERTIFICATE_ALERT = Pattern.compile("alert: \\w*certificate\\w*$");

    /** The error type for a server that is not a manager's API. */
    private static final String WRONG_SERVER = "wrong-server";

    /** The status code used when no manager responded. */
    public static final int UNREACHABLE = 0;

    private final int status;
    private final String slug;
    private final transient StateVersion asOf;
    private final Duration retryAfter;
    private final transient @Nullable Remedy remedy;

    /** The ID of the rejected request as recorded by the managers, or null if unknown. */
    private final transient @Nullable RequestId request;

    public ControlPlaneException(int status, String slug, String message, Throwable cause) {
        super(message, cause);
        this.status = status;
        this.slug = slug;
        this.asOf = StateVersion.NONE;
        this.retryAfter = Duration.ZERO;
        this.remedy = null;
        this.request = null;
    }

    private ControlPlaneException(ControlPlaneException original, RequestId request) {
        super(original.getMessage(), original.getCause() == null ? original : original.getCause());
        this.status = original.status;
        this.slug = original.slug;
        this.asOf = original.asOf;
        this.retryAfter = original.retryAfter;
        this.remedy = original.remedy;
        this.request = request;
    }

    public ControlPlaneException(int status, String slug, String message) {
        this(status, slug, message, StateVersion.NONE, Duration.ZERO, null);
    }

    public ControlPlaneException(int status, String slug, String message, Remedy remedy) {
        this(status, slug, message, StateVersion.NONE, Duration.ZERO, remedy);
    }

    ControlPlaneException(
            int status, String slug, String message, StateVersion asOf, Duration retryAfter, @Nullable Remedy remedy) {
        super(message);
        this.status = status;
        this.slug = slug;
        this.asOf = asOf;
        this.retryAfter = retryAfter;
        this.remedy = remedy;
        this.request = null;
    }

    /** Creates an exception from a problem document of the manager in this process. */
    public static ControlPlaneException fromResponse(int status, byte[] body) {
        return fromResponse("in this process", status, HttpHeaders.of(Map.of(), (name, value) -> true), body);
    }

    /** Creates an exception from an error response, whose body may be an RFC 9457 problem document. */
    static ControlPlaneException fromResponse(String manager, int status, HttpHeaders headers, byte[] body) {
        String slug = "http-" + status;
        StateVersion asOf = StateVersion.NONE;
        Remedy remedy = null;
        String detail = "manager " + manager + " returned HTTP status " + status;
        try {
            JsonNode problem = Json.mapper().readTree(body);
            String type = problem.path("type").asString("");
            slug = type.isEmpty() ? slug : type.substring(type.lastIndexOf(':') + 1);
            detail = problem.path("detail").asString(detail);
            asOf = new StateVersion(
                    problem.path("epoch").asLong(0),
                    new Revision(problem.path("revision").asLong(0)));
            remedy = parseRemedy(problem.path("remedy"));
        } catch (JacksonException | IllegalArgumentException e) {
            // The body is not a problem document, so only the status is known.
        }
        return new ControlPlaneException(status, slug, detail, asOf, parseRetryAfter(headers), remedy);
    }

    private static @Nullable Remedy parseRemedy(JsonNode remedy) {
        if (!remedy.path("action").isString()) {
            return null;
        }
        Map<String, String> arguments = new HashMap<>();
        remedy.path("arguments")
                .propertyStream()
                .filter(argument -> argument.getValue().isString())
                .forEach(argument ->
                        arguments.put(argument.getKey(), argument.getValue().asString()));
        return new Remedy(remedy.path("action").asString(), arguments);
    }

    @Override
    public @Nullable Remedy remedy() {
        return remedy;
    }

    /** Parses the delay in seconds (RFC 9110 section 10.2.3). It is bounded, so that no manager can silence a node. */
    private static Duration parseRetryAfter(HttpHeaders headers) {
        long seconds = headers.firstValue("Retry-After")
                .filter(text -> text.matches("[0-9]{1,9}"))
                .map(Long::parseLong)
                .orElse(0L);
        return Duration.ofSeconds(Math.min(seconds, Backoff.MAX_DELAY.toSeconds()));
    }

    /** Returns how long the manager asked the client to wait before a retry, or zero. */
    public Duration retryAfter() {
        return retryAfter;
    }

    /** Creates an exception for a manager that did not respond, with a message that suggests a fix. */
    static ControlPlaneException unreachable(String manager, IOException e) {
        if (e instanceof ManagerHttpClient.ProxyException) {
            String message = "cannot connect to manager " + manager + ": " + e.getMessage();
            return new ControlPlaneException(UNREACHABLE, "unreachable", message, e);
        }
        if (OVERLOAD_ALERT.matcher(rootMessage(e)).find()) {
            String message = "manager " + manager + " is overloaded with new connections; try again later";
            return new ControlPlaneException(UNREACHABLE, ProblemType.OVERLOADED.slug(), message, e);
        }
        String wrongServer = explainWrongServer(e);
        if (wrongServer != null) {
            return new ControlPlaneException(
                    UNREACHABLE, WRONG_SERVER, "cannot connect to manager " + manager + ": " + wrongServer, e);
        }
        if (hasCause(e, SSLHandshakeException.class)
                && (hasCause(e, EOFException.class)
                        || hasCause(e, SocketException.class)
                        || rootMessage(e).equals(HANDSHAKE_TERMINATED))) {
            String message = "manager " + manager
                    + " closed the connection: it is shutting down or has too many connections, or a proxy in"
                    + " front of it cannot connect; try again, then check the logs of both";
            return new ControlPlaneException(UNREACHABLE, "unreachable", message, e);
        }
        if (hasCause(e, SSLHandshakeException.class)) {
            String message = "manager " + manager + " does not belong to this cluster: " + rootMessage(e);
            return new ControlPlaneException(UNREACHABLE, "untrusted", message, e);
        }
        if (hasCause(e, ConnectException.class) || e instanceof HttpConnectTimeoutException) {
            String message =
                    "cannot connect to manager " + manager + "; check that it is running and that its port is open";
            return new ControlPlaneException(UNREACHABLE, "unreachable", message, e);
        }
        String message = "no response from manager " + manager + " (" + rootMessage(e)
                + "); the request may have been applied: check the result, or retry";
        return new ControlPlaneException(UNREACHABLE, NO_RESPONSE, message, e);
    }

    /** Returns why the server is not a manager's API and what to do, or null if the failure does not show that. */
    private static @Nullable String explainWrongServer(IOException e) {
        String reason = rootMessage(e);
        if (hasCause(e, ClusterTrustManager.ForeignCertificateException.class)
                || FOREIGN_SERVER_ALERT.matcher(reason).find()) {
            return "a reverse proxy or another server terminates TLS there, unless the manager is still starting ("
                    + reason + "); configure the proxy for TLS pass-through, or use the manager's own address";
        }
        if (CLIENT_CERTIFICATE_ALERT.matcher(reason).find()) {
            return "that port refuses this client, as the replication port does; use the API port (default: 7443)";
        }
        return reason.contains("plaintext connection?")
                ? "that port serves plain HTTP or another protocol without TLS; use the API port (default: 7443)"
                : null;
    }

    /**
     * Combines this failure with that of the manager that was tried before, so that an address without any server does
     * not hide what is wrong at another one. A failure to connect is transient if either of the two is.
     */
    ControlPlaneException after(@Nullable ControlPlaneException earlier) {
        if (earlier == null) {
            return this;
        }
        boolean hidesCause = isUnexplained()
                && !earlier.isUnexplained()
                && Set.of(WRONG_SERVER, "untrusted", "unreachable").contains(earlier.slug);
        ControlPlaneException reported = hidesCause ? earlier : this;
        return reported.isConnectFailure() && !reported.isTransient() && (isTransient() || earlier.isTransient())
                ? new ControlPlaneException(UNREACHABLE, "unreachable", String.valueOf(reported.getMessage()), reported)
                : reported;
    }

    static boolean hasCause(Throwable thrown, Class<? extends Throwable> type) {
        for (Throwable t = thrown; t != null; t = t.getCause()) {
            if (type.isInstance(t)) {
                return true;
            }
        }
        return false;
    }

    private static String rootMessage(Throwable thrown) {
        Throwable root = thrown;
        for (Throwable t = thrown; t != null; t = t.getCause()) {
            root = t;
        }
        return root.getMessage() == null ? "" : root.getMessage();
    }

    /** Returns a copy of this exception with the given request ID. Pass the ID as the managers record it. */
    public ControlPlaneException withRequestId(RequestId requestId) {
        return new ControlPlaneException(this, requestId);
    }

    public @Nullable RequestId request() {
        return request;
    }

    /**
     * Returns the version of the cluster state on which the manager based its rejection. {@link StateVersion#NONE} if
     * unknown.
     */
    public StateVersion asOf() {
        return asOf;
    }

    /** Returns the HTTP status, or {@link #UNREACHABLE}. */
    public int status() {
        return status;
    }

    /** Returns the stable identifier of the problem type, such as {@code token-expired}. */
    public String slug() {
        return slug;
    }

    public boolean is(ProblemType type) {
        return slug.equals(type.slug());
    }

    /** Returns the type that the manager has reported, or the closest one if it is unknown or no manager responded. */
    public ProblemType problemType() {
        ProblemType closest = isRejection()
                ? ProblemType.INVALID
                : hadNoEffect() && !slug.equals("interrupted") ? ProblemType.UNAVAILABLE : ProblemType.OUTCOME_UNKNOWN;
        return Stream.of(ProblemType.values()).filter(this::is).findFirst().orElse(closest);
    }

    /** The error type for a request that got no response. The request was sent, so it may have been applied. */
    static final String NO_RESPONSE = "unanswered";

    /** Returns whether the request definitely had no effect. True if it was rejected or never sent. */
    public boolean hadNoEffect() {
        return isRejection() || status == TOO_MANY_REQUESTS || isConnectFailure();
    }

    /** Returns whether a manager may have applied the request, although it has not confirmed that. */
    public boolean isInDoubt() {
        return is(ProblemType.OUTCOME_UNKNOWN) || slug.equals(NO_RESPONSE);
    }

    /**
     * Returns whether this failure of a retry may be the effect of an earlier attempt, which has renamed or removed the
     * object that the request names.
     */
    public boolean mayFollowFromEarlierAttempt(String method) {
        return status == NOT_FOUND && !method.equals("GET");
    }

    boolean isThrottled() {
        return status == TOO_MANY_REQUESTS || is(ProblemType.OVERLOADED);
    }

    boolean isConnectFailure() {
        return status == UNREACHABLE && !slug.equals(NO_RESPONSE);
    }

    /** Returns whether something other than a manager's API has responded, such as a proxy that terminates TLS. */
    public boolean isWrongServer() {
        return slug.equals(WRONG_SERVER)
                || (getCause() instanceof ControlPlaneException cause && cause.isWrongServer());
    }

    /** Returns whether the connection was refused or timed out. The message of any other failure names a cause. */
    public boolean isUnexplained() {
        return (hasCause(this, ConnectException.class) || hasCause(this, HttpConnectTimeoutException.class))
                && !hasCause(this, ManagerHttpClient.ProxyException.class);
    }

    /** Returns whether the same request may succeed once the managers have started or recovered. */
    public boolean isTransient() {
        return status == TOO_MANY_REQUESTS
                || status == SERVICE_UNAVAILABLE
                || is(ProblemType.OVERLOADED)
                || slug.equals("unreachable")
                // An embedded manager has no certificate until it has joined.
                || (slug.equals(WRONG_SERVER) && rootMessage(this).endsWith("handshake_failure"))
                || slug.equals(NO_RESPONSE);
    }

    /** Returns whether a manager rejected the request permanently. Rate limiting (429) does not count. */
    public boolean isRejection() {
        return status >= 400 && status < 500 && status != TOO_MANY_REQUESTS;
    }
}
