package io.wgfabric.manager.internal.identity;

import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.ProviderAccount;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse.SignInStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Determines when the owner of a node has to sign in again. */
public final class SignInExpiry {
    private SignInExpiry() {}

    /** Returns the sign-in on which a node depends, if there is one. A grace period of its owner can end it earlier. */
    public static Optional<SignInStatus> of(FabricStateView view, Node node, Instant now) {
        NodeOwner owner = node.owner();
        IdentityProvider provider = view.cluster().map(Cluster::provider).orElse(null);
        if (owner == null || owner.expires() == null || provider == null || provider.nodes() == null) {
            return Optional.empty();
        }
        Instant expires = owner.expires();
        Duration warning = provider.nodes().warningPeriod();
        return view.user(owner.id())
                .map(User::account)
                .filter(ProviderAccount::isInGracePeriod)
                .map(account -> account.deadline(provider.maxUnconfirmed()))
                .filter(expires::isAfter)
                .map(deadline -> new SignInStatus(owner.name(), deadline, true))
                .or(() -> Optional.of(new SignInStatus(
                        owner.name(), expires, now.plus(warning).isAfter(expires))));
    }
}
