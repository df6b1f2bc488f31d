package io.wgfabric.manager.rest;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RemovedNode;
import io.wgfabric.core.crypto.CertificateRenewalPolicy;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.crypto.OperatorCredential;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.manager.RateLimiter;
import io.wgfabric.core.manager.RejectionAggregator;
import io.wgfabric.core.wire.ProblemType;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The only place where the caller of a request is identified and admitted. A certificate says who a node was when it
 * was issued; the replicated state says what it is now, so a removed or quarantined node is refused at its next
 * request. Thread-safe.
 */
final class Doorkeeper {
    /**
     * The requests that a source may send without a credential: at once, and then in each second. A credential is
     * checked before that, or its owner would be held up by neighbours; this costs a few checks of signatures while the
     * authority is rotated.
     */
    static final int BURST = 500;

    static final int PER_SECOND = 50;

    /**
     * The requests that one node may send: at once, and then in each second. An agent needs one in five seconds, and
     * some for its keys.
     */
    static final int BURST_OF_NODE = 200;

    static final int PER_SECOND_OF_NODE = 20;

    /**
     * The changes that an operator who is no admin may make: at once, and then one in two seconds. That is enough for a
     * script that sets up a site, and too little to push what others decided out of the audit chain in less than five
     * hours.
     */
    static final int CHANGES_OF_OPERATOR = 1_000;

    private static final double CHANGES_PER_SECOND = 0.5;

    private static final String BEARER = "Bearer ";

    /** An ID token begins with a JSON object in Base64 (RFC 7515 section 7.1), and no operator's credential does. */
    private static final String ID_TOKEN = BEARER + "ey";

    /** The most verified certificates that are remembered; to verify one again costs a signature check. */
    private static final int MAX_REMEMBERED = 10_000;

    private final Fabric fabric;
    private final ClusterTrustManager trust;
    private final RejectionAggregator refusals;
    private final InstantSource clock;
    private final RateLimiter limit;
    private final RateLimiter nodes = new RateLimiter(System::nanoTime, BURST_OF_NODE, PER_SECOND_OF_NODE);
    private final RateLimiter operators = new RateLimiter(System::nanoTime, CHANGES_OF_OPERATOR, CHANGES_PER_SECOND);
    private final Sessions sessions;
    private final People people;
    private final Map<X509Certificate, NodeIdentity> verified;

    /** The authorities under which they were verified; guarded by {@link #verified}. */
    private @Nullable TrustBundle verifiedUnder;

    Doorkeeper(
            Fabric fabric,
            ClusterTrustManager trust,
            RejectionAggregator refusals,
            RateLimiter limit,
            Sessions sessions,
            People people,
            InstantSource clock) {
        this.fabric = fabric;
        this.trust = trust;
        this.refusals = refusals;
        this.limit = limit;
        this.sessions = sessions;
        this.people = people;
        this.clock = clock;
        verified = new LinkedHashMap<>(64, 0.75f, true) {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<X509Certificate, NodeIdentity> eldest) {
                return size() > MAX_REMEMBERED;
            }
        };
    }

    /**
     * @param chain the client's certificates as TLS got them, its own first; TLS has proved that it has the key
     * @param authorization the header of that name
     * @param session the value of the page's cookie; it counts only if no credential is shown
     * @param free whether {@link #limit} does not apply to this request, or is called later
     * @throws ProblemException if a caller without a credential, or a node, asks too often
     */
    Caller identify(
            X509Certificate @Nullable [] chain,
            @Nullable String authorization,
            @Nullable String session,
            String remote,
            boolean free) {
        Caller caller = find(chain, authorization, session, remote);
        if (!free) {
            limit(caller);
        }
        if (caller instanceof Caller.Member member
                && !member.node().isManager()
                && !nodes.tryAcquire(member.node().id().text())) {
            throw new ProblemException(429, ProblemType.RATE_LIMITED, "this node asks too often; wait");
        }
        return caller;
    }

    /**
     * Returns the executor on which a request with these headers is identified: one that may wait for the identity
     * provider has threads of its own.
     *
     * @throws ProblemException if the source asks too often; an ID token counts before it is checked
     */
    Executor executorFor(@Nullable String authorization, @Nullable String session, String remote) {
        if (authorization != null && authorization.startsWith(ID_TOKEN)) {
            limit(new Caller.Nobody(shortened(remote), null));
            return people.threads();
        }
        return session != null
                        && sessions.find(session)
                                .filter(Sessions.Holder::mayWait)
                                .isPresent()
                ? people.threads()
                : Runnable::run;
    }

    private static String shortened(String remote) {
        return remote.length() <= Actor.MAX_LENGTH ? remote : remote.substring(0, Actor.MAX_LENGTH);
    }

    /** @throws ProblemException if too many requests without a credential come from the caller's source */
    void limit(Caller caller) {
        if (!isKnown(caller) && !limit.tryAcquire(caller.from())) {
            refusals.record("any", Reason.TOO_MANY_REQUESTS, caller.from());
            throw new ProblemException(
                    429,
                    ProblemType.RATE_LIMITED,
                    "too many requests without a credential come from your address; wait");
        }
    }

    /** Returns whether the caller has a credential that is valid now. */
    private static boolean isKnown(Caller caller) {
        return caller.id() != null;
    }

    /** Returns the id of the member that shows these certificates; empty if there is none. */
    Optional<String> member(X509Certificate[] chain) {
        return find(chain, null, null, "") instanceof Caller.Member member
                ? Optional.of(member.node().id().text())
                : Optional.empty();
    }

    private Caller find(
            X509Certificate @Nullable [] chain,
            @Nullable String authorization,
            @Nullable String session,
            String remote) {
        String from = shortened(remote);
        FabricView view = fabric.view();
        if (authorization != null && authorization.startsWith(ID_TOKEN)) {
            return people.identify(authorization.substring(BEARER.length()), from);
        }
        if (authorization != null && authorization.startsWith(BEARER)) {
            return OperatorCredential.parse(authorization.substring(BEARER.length()))
                    .flatMap(credential -> view.operator(credential.id()).filter(credential::authenticates))
                    .<Caller>map(operator -> new Caller.Credentialed(operator, from))
                    .orElse(new Caller.Nobody(from, "no operator has this credential, or it was revoked"));
        }
        if (session != null) {
            Caller caller = sessions.find(session)
                    .map(holder -> holder.caller(from))
                    .orElse(new Caller.Nobody(from, "this session is over; sign in again"));
            if (caller instanceof Caller.Nobody) {
                sessions.close(session);
            }
            return caller;
        }
        if (chain == null || chain.length == 0) {
            return new Caller.Nobody(from, null);
        }
        try {
            return shown(chain, view, from);
        } catch (CertificateException e) {
            return new Caller.Nobody(from, e.getMessage());
        }
    }

    private Caller shown(X509Certificate[] chain, FabricView view, String from) throws CertificateException {
        X509Certificate certificate = chain[0];
        NodeIdentity identity = identity(chain);
        Node node = view.node(identity.node()).orElse(null);
        if (node == null) {
            String cause =
                    view.removedNode(identity.node()).map(RemovedNode::cause).orElse(null);
            return new Caller.Removed(identity.node(), cause, view.stateVersion(), from);
        }
        if (node.role() != identity.role()) {
            throw new CertificateException("the certificate is of another role than its node");
        }
        Instant expires = certificate.getNotAfter().toInstant();
        Instant now = clock.instant();
        if (now.isAfter(expires) && !now.isAfter(CertificateRenewalPolicy.renewableUntil(certificate, letIn(node)))) {
            return new Caller.Lapsed(node, "expired at " + expires, view.stateVersion(), from);
        }
        if (CertificateRenewalPolicy.isNotYetValid(certificate, now)) {
            Instant begins = certificate.getNotBefore().toInstant();
            return new Caller.Lapsed(node, "is valid only from " + begins + " on", view.stateVersion(), from);
        }
        if (now.isAfter(expires)) {
            throw new CertificateException("the certificate expired at " + expires
                    + ", too long ago to be renewed; an operator lets the node back in: fabric node renew "
                    + node.name());
        }
        trust.requireValid(certificate);
        return new Caller.Member(node, view.stateVersion(), from);
    }

    /** Returns when an operator last let in a node that had joined before; an instant long ago if none did. */
    private static Instant letIn(Node node) {
        return node.status().since().isAfter(node.joined()) ? node.status().since() : Instant.EPOCH;
    }

    /**
     * @param route a fixed name for the audit chain
     * @throws ProblemException if the caller is not among the admitted
     */
    void check(Set<Who> admitted, Caller caller, @Nullable String named, String route) {
        try {
            Who.check(admitted, caller, named);
        } catch (ProblemException e) {
            refused(caller, route);
            throw e;
        }
    }

    /** Counts a refusal for the audit chain. */
    void refused(Caller caller, String route) {
        refusals.record(route, Reason.NOT_ALLOWED, caller.from());
    }

    /** @throws ProblemException if this operator has changed too much recently */
    void spendChange(Caller caller) {
        if (caller instanceof Caller.Staff staff
                && staff.access() != Operator.AccessLevel.ADMIN
                && !operators.tryAcquire(staff.id())) {
            throw new ProblemException(
                    429,
                    ProblemType.RATE_LIMITED,
                    "this operator changes too much; wait, or use an admin's credential");
        }
    }

    /** @throws ProblemException if another site may have made the browser send this request */
    void requireOwnPage(Exchange exchange, Caller caller, String route) {
        try {
            SameOrigin.require(exchange);
        } catch (ProblemException e) {
            refused(caller, route);
            throw e;
        }
    }

    /** Returns the node that the certificate belongs to, even if it is not valid at this time. */
    private NodeIdentity identity(X509Certificate[] chain) throws CertificateException {
        X509Certificate certificate = chain[0];
        TrustBundle believed = trust.trustBundle();
        NodeIdentity known;
        synchronized (verified) {
            if (!believed.equals(verifiedUnder)) {
                verified.clear();
                verifiedUnder = believed;
            }
            known = verified.get(certificate);
        }
        if (known != null) {
            return known;
        }
        NodeIdentity identity = trust.verifyIgnoringValidity(chain);
        synchronized (verified) {
            if (believed.equals(verifiedUnder)) {
                verified.put(certificate, identity);
            }
        }
        return identity;
    }
}
