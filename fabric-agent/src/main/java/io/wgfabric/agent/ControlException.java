package io.wgfabric.agent;

import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.wire.ProblemType;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.util.Map;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * A manager refused, or none could be asked. The message is one line for an operator.
 *
 * <p>After a refusal a repeat is refused again. If no manager could be asked, or none knows the outcome, the same
 * request may be repeated under the same request id.
 */
public final class ControlException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private static final int TOO_MANY = 429;
    private static final int UNDECIDED = 503;

    /** Java's message for a connection that is closed during the handshake, if it throws no {@link EOFException}. */
    private static final String ENDED_BY_MANAGER = "Remote host terminated the handshake";

    /** The status where no manager answered. */
    public static final int UNREACHABLE = 0;

    private final int status;
    private final String slug;
    private final transient StateVersion asOf;

    /** The id of the refused request, as the managers record it; null where it is not known. */
    private final transient @Nullable RequestId request;

    public ControlException(int status, String slug, String message, Throwable cause) {
        super(message, cause);
        this.status = status;
        this.slug = slug;
        this.asOf = StateVersion.NONE;
        this.request = null;
    }

    private ControlException(ControlException of, RequestId request) {
        super(of.getMessage(), of.getCause() == null ? of : of.getCause());
        this.status = of.status;
        this.slug = of.slug;
        this.asOf = of.asOf;
        this.request = request;
    }

    public ControlException(int status, String slug, String message) {
        this(status, slug, message, StateVersion.NONE);
    }

    ControlException(int status, String slug, String message, StateVersion asOf) {
        super(message);
        this.status = status;
        this.slug = slug;
        this.asOf = asOf;
        this.request = null;
    }

    /** Returns the exception for an answer that is no success: a problem document (RFC 9457), or only a status. */
    static ControlException problem(String manager, int status, byte[] body) {
        String slug = "http-" + status;
        StateVersion asOf = StateVersion.NONE;
        String detail = "manager " + manager + " answered with status " + status;
        try {
            Map<String, String> problem = RecordCodec.scalars(body);
            String type = problem.getOrDefault("type", "");
            slug = type.isEmpty() ? slug : type.substring(type.lastIndexOf(':') + 1);
            detail = problem.getOrDefault("detail", detail);
            asOf = new StateVersion(
                    Long.parseLong(problem.getOrDefault("epoch", "0")),
                    new Revision(Long.parseLong(problem.getOrDefault("revision", "0"))));
        } catch (JacksonException | IllegalArgumentException e) {
            // An answer that is no problem document says no more than its status.
            return new ControlException(status, slug, detail, e);
        }
        return new ControlException(status, slug, detail, asOf);
    }

    /** Returns the exception for a manager that gave no answer, with a message that says what to do. */
    static ControlException unreachable(String manager, IOException e) {
        if (hasCause(e, SSLHandshakeException.class)
                && (hasCause(e, EOFException.class) || rootMessage(e).equals(ENDED_BY_MANAGER))) {
            return new ControlException(
                    UNREACHABLE,
                    "unreachable",
                    "manager " + manager + " ended the connection at once: it stops, or has too many; ask again",
                    e);
        }
        if (hasCause(e, SSLHandshakeException.class)) {
            return new ControlException(
                    UNREACHABLE,
                    "untrusted",
                    "manager " + manager + " is not one of this cluster: " + rootMessage(e),
                    e);
        }
        if (hasCause(e, ConnectException.class) || e instanceof HttpConnectTimeoutException) {
            return new ControlException(
                    UNREACHABLE,
                    "unreachable",
                    "no manager answers at " + manager + "; check that it runs and that its port is open",
                    e);
        }
        return new ControlException(
                UNREACHABLE,
                UNANSWERED,
                "manager " + manager + " gave no answer (" + rootMessage(e)
                        + "); it may have done what was asked: look, or ask the same again",
                e);
    }

    private static boolean hasCause(Throwable thrown, Class<? extends Throwable> type) {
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

    /** Returns this exception with the id of the request, as the managers record it. */
    ControlException of(RequestId refused) {
        return new ControlException(this, refused);
    }

    public @Nullable RequestId request() {
        return request;
    }

    /** The state that the manager decided from; {@link StateVersion#NONE} where it does not say. */
    public StateVersion asOf() {
        return asOf;
    }

    /** The HTTP status, or {@link #UNREACHABLE}. */
    public int status() {
        return status;
    }

    /** The stable name of the problem, such as {@code token-expired}. */
    public String slug() {
        return slug;
    }

    public boolean is(ProblemType type) {
        return slug.equals(type.slug());
    }

    public boolean is(Rejection.Reason reason) {
        return slug.equals(reason.slug());
    }

    /** The slug where a connection was made but no answer came: what was asked for may have been done. */
    static final String UNANSWERED = "unanswered";

    /** Whether it is known that nothing was done: a manager refused, or none could even be asked. */
    public boolean isWithoutEffect() {
        return isRefusal() || status == TOO_MANY || (status == UNREACHABLE && !slug.equals(UNANSWERED));
    }

    /** Whether managers that start, or come back, may answer the same request. */
    boolean isPassing() {
        return status == TOO_MANY || status == UNDECIDED || slug.equals("unreachable") || slug.equals(UNANSWERED);
    }

    /**
     * Whether a manager decided against the request, so that asking again is no use; too many requests (429) is for now
     * only.
     */
    public boolean isRefusal() {
        return status >= 400 && status < 500 && status != TOO_MANY;
    }
}
