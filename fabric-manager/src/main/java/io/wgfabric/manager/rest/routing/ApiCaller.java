package io.wgfabric.manager.rest.routing;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Operator;
import org.jspecify.annotations.Nullable;

/** The identity of a request's sender, as determined when the request arrived. */
public sealed interface ApiCaller {

    /** Returns the caller's IP address. */
    String remoteAddress();

    /** Returns the ID of the authenticated node or operator, or null if no valid credential was presented. */
    default @Nullable String id() {
        return null;
    }

    /** Returns the caller's identity for the audit log. */
    Actor actor();

    /**
     * A caller with no credential or an invalid one.
     *
     * @param reason why the credential was rejected, or null if none was presented
     */
    record Anonymous(String remoteAddress, @Nullable String reason) implements ApiCaller {
        @Override
        public Actor actor() {
            throw new IllegalStateException("anonymous caller cannot submit commands");
        }
    }

    /**
     * A cluster member according to the current replicated state; it may be quarantined.
     *
     * @param asOf the version of that state, which may lag behind other managers
     */
    record Member(Node node, StateVersion asOf, String remoteAddress) implements ApiCaller {
        @Override
        public String id() {
            return node.id().text();
        }

        @Override
        public Actor actor() {
            return new Actor(
                    node.isManager() ? Actor.Kind.MANAGER : Actor.Kind.PEER,
                    node.id().text(),
                    remoteAddress);
        }
    }

    /**
     * A caller with an authentic certificate for a node that is no longer a member.
     *
     * @param cause the reason for the removal, or null if unknown
     * @param asOf the version of the state that lacks the node; a lagging state may not contain it yet
     */
    record RemovedMember(NodeId node, @Nullable String cause, StateVersion asOf, String remoteAddress)
            implements ApiCaller {
        @Override
        public Actor actor() {
            throw new IllegalStateException("removed node cannot submit commands");
        }
    }

    /**
     * A member whose certificate is authentic but outside its validity period. It has either expired recently enough to
     * be renewed, or is not yet valid because a clock was wrong when it was issued.
     *
     * @param reason the reason, phrased to follow "the certificate"
     * @param asOf the version of the state from which the node was read
     */
    record ExpiredMember(Node node, String reason, StateVersion asOf, String remoteAddress) implements ApiCaller {
        @Override
        public Actor actor() {
            throw new IllegalStateException("node with an expired or not yet valid certificate cannot submit commands");
        }
    }

    /** A caller with the viewer, operator or admin role. */
    sealed interface ApiUser extends ApiCaller {
        @Override
        String id();

        String name();

        Operator.AccessLevel access();
    }

    /**
     * A user authenticated by the identity provider.
     *
     * @param subject the provider's stable ID for the user
     */
    record OidcUser(String subject, String name, Operator.AccessLevel access, String remoteAddress) implements ApiUser {
        @Override
        public String id() {
            return "person:" + subject;
        }

        @Override
        public Actor actor() {
            return Actor.user(access, name, remoteAddress);
        }
    }

    /** A caller authenticated with an operator credential. */
    record OperatorUser(Operator operator, String remoteAddress) implements ApiUser {
        @Override
        public String name() {
            return operator.name();
        }

        @Override
        public Operator.AccessLevel access() {
            return operator.access();
        }

        @Override
        public String id() {
            return operator.id().text();
        }

        @Override
        public Actor actor() {
            return new Actor(Actor.Kind.OPERATOR, operator.id().text(), remoteAddress);
        }
    }
}
