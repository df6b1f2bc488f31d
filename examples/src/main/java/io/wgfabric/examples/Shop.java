package io.wgfabric.examples;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Command;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.log.LogException;
import io.wgfabric.core.wire.JoinAnswer;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.NewToken;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * An application's own class on top of the library: a shop that sells tills, and admits those that it has sold. Each
 * method throws {@link RejectedException} if it is refused, and {@link LogException} if nothing can be decided now.
 * Thread-safe, as the fabric is.
 */
final class Shop {
    private static final Actor SHOP = Actor.application("shop");

    private final EmbeddedFabric fabric;

    Shop(EmbeddedFabric fabric) {
        this.fabric = fabric;
    }

    /** The join token for the tills of an order; the same one if it is asked for again. */
    String sell(String order, int tills) {
        NewToken wish = NewToken.of(Role.PEER, Duration.ofHours(1), tills);
        return await(fabric.tokens().issue(SHOP, new RequestId("order-" + order), wish))
                .text();
    }

    /** Gives a till its addresses, its certificate and its configuration. */
    JoinAnswer admit(JoinRequest till, String from) {
        return await(fabric.admission().join(till, from));
    }

    /** Shuts a till out, for good. */
    void takeBack(String till, String reason) {
        Node node = fabric.fabric().view().node(new NodeName(till)).orElseThrow();
        Command removal = new Command.RemoveNode(node.id(), reason);
        await(fabric.fabric().submit(SHOP, new RequestId("take-back-" + node.id()), removal))
                .orThrow();
    }

    /** All tills, as this process knows them. */
    List<Node> tills() {
        return List.copyOf(fabric.fabric().view().nodes());
    }

    /** Tells how many tills there are, after each change. */
    Fabric.Subscription watch(Consumer<Integer> display) {
        return fabric.fabric().watch(view -> display.accept(view.nodes().size()));
    }

    /** Returns the newest entries of the audit chain: who did what, with what outcome. */
    List<String> journal() {
        return fabric.fabric().view().audit().stream()
                .map(entry -> entry.number() + " " + entry.actor().id() + " " + entry.action() + " " + entry.outcome())
                .toList();
    }

    private static <T> T await(CompletionStage<T> answer) {
        try {
            return answer.toCompletableFuture().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
