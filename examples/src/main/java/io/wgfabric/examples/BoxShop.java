package io.wgfabric.examples;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.manager.EmbeddedManager;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A shop that sells edge boxes. The boxes of a customer reach each other, and no others. Thread-safe. */
final class BoxShop {
    /** The header in which the shop's staff show their key. A real shop has users of its own. */
    static final String KEY_HEADER = "Shop-Key";

    private static final Actor SHOP = Actor.application("shop");

    /** A box as the shop shows it. */
    record Box(NodeName name, List<Address> addresses, Instant joined) {}

    private final Supplier<EmbeddedFabric> fabric;
    private final Bytes key;

    /** @param fabric throws {@link UnavailableException} while the manager starts */
    BoxShop(Supplier<EmbeddedFabric> fabric, String key) {
        this.fabric = fabric;
        this.key = digest(key);
    }

    /** Starts this process's manager. The environment is the same for all members, if each has a machine of its own. */
    static EmbeddedManager startManager() {
        EmbeddedManager.Builder manager = EmbeddedManager.builder(
                Path.of(setting("FABRIC_DATA")),
                List.of(setting("SHOP_MEMBERS").split(",", -1)),
                setting("SHOP_SECRET"));
        Optional.ofNullable(System.getenv("SHOP_SELF")).ifPresent(manager::self);
        return (System.getenv("SHOP_WITHOUT_HUB") == null ? manager.tunnel() : manager).start();
    }

    static String setting(String name) {
        return Objects.requireNonNull(System.getenv(name), () -> "set the environment variable " + name);
    }

    /** Digests are compared, so that the time of the comparison tells nothing about the key. */
    boolean isStaff(@Nullable String shown) {
        return shown != null && digest(shown).equals(key);
    }

    private static Bytes digest(String text) {
        return Bytes.sha256(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the join token for the boxes of an order. A repeat within a minute gets the same one, at any member. */
    CompletionStage<String> sell(String customer, String order, int boxes) {
        CreateTokenRequest wish =
                CreateTokenRequest.builder().uses(boxes).ttl(Duration.ofDays(7)).build();
        return fabric.get()
                .tenant(customer)
                .issue(SHOP, new RequestId("order-" + order), wish)
                .thenApply(TokenIssuer.IssuedToken::text);
    }

    List<Box> boxes(String customer) {
        return fabric.get().tenant(customer).nodes().stream()
                .map(node -> new Box(node.name(), node.addresses(), node.joined()))
                .toList();
    }

    /** Returns the HTTP status for a failure of the methods above. */
    static int statusOf(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof UnavailableException) {
            return 503;
        }
        return cause instanceof RejectedException || cause instanceof IllegalArgumentException ? 400 : 500;
    }
}
