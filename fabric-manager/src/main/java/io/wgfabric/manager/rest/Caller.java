package io.wgfabric.manager.rest;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Operator;
import io.wgfabric.api.StateVersion;
import org.jspecify.annotations.Nullable;

/** The caller of a request, as it was identified when the request came in. */
sealed interface Caller {

    /** Returns the network address that the caller asks from. */
    String from();

    /** Returns the id of the node or operator whose valid credential was shown; null if there was none. */
    default @Nullable String id() {
        return null;
    }

    /** Returns the caller as the audit chain names it. */
    Actor actor();

    /**
     * A caller without a credential, or with one that this cluster does not accept.
     *
     * @param why why the shown credential is not accepted; null if none was shown
     */
    record Nobody(String from, @Nullable String why) implements Caller {
        @Override
        public Actor actor() {
            throw new IllegalStateException("nobody may ask for this");
        }
    }

    /**
     * A member, as the replicated state has it now; it may be quarantined.
     *
     * @param asOf the state that says so, which may lag behind what others know
     */
    record Member(Node node, StateVersion asOf, String from) implements Caller {
        @Override
        public String id() {
            return node.id().text();
        }

        @Override
        public Actor actor() {
            return new Actor(
                    node.isManager() ? Actor.Kind.MANAGER : Actor.Kind.PEER,
                    node.id().text(),
                    from);
        }
    }

    /**
     * A caller with a genuine certificate of a node that is no member any more.
     *
     * @param cause why it was removed; null if that is not known
     * @param asOf the state that does not have it: one that lags behind does not have it yet
     */
    record Removed(NodeId node, @Nullable String cause, StateVersion asOf, String from) implements Caller {
        @Override
        public Actor actor() {
            throw new IllegalStateException("a removed node may ask for nothing");
        }
    }

    /**
     * A member with a genuine certificate that has expired, not too long ago to ask for the next one, or that is not
     * valid yet, since a clock was wrong when it was issued.
     *
     * @param why the reason, as text that follows "the certificate"
     * @param asOf the state that the node is from
     */
    record Lapsed(Node node, String why, StateVersion asOf, String from) implements Caller {
        @Override
        public Actor actor() {
            throw new IllegalStateException("a certificate that is not valid now changes nothing");
        }
    }

    /** A caller who has the access of a viewer, an operator or an admin. */
    sealed interface Staff extends Caller {
        @Override
        String id();

        String name();

        Operator.AccessLevel access();
    }

    /**
     * A person for whom the identity provider vouches.
     *
     * @param subject the provider's lasting id of him
     */
    record Person(String subject, String name, Operator.AccessLevel access, String from) implements Staff {
        @Override
        public String id() {
            return "person:" + subject;
        }

        @Override
        public Actor actor() {
            return Actor.user(access, name, from);
        }
    }

    /** A caller with an operator's credential. */
    record Credentialed(Operator operator, String from) implements Staff {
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
            return new Actor(Actor.Kind.OPERATOR, operator.id().text(), from);
        }
    }
}
