package io.wgfabric.examples;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.TokenIssuer;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The business logic of an example shop that sells edge devices. A customer's devices (boxes) can reach only each
 * other. Thread-safe.
 */
final class CustomerProvisioningService {
    /** The header that carries the staff API key. A real shop would have its own user authentication. */
    static final String KEY_HEADER = "Shop-Key";

    private static final Actor SHOP_ACTOR = Actor.application("shop");

    /** An edge device as returned by the example shop's API. */
    record BoxSummary(NodeName name, List<Address> addresses, Instant joined) {}

    private final Supplier<EmbeddedFabric> fabric;
    private final Bytes keyDigest;

    /**
     * Creates a service that adds customers' machines to the cluster.
     *
     * @param fabric throws {@link UnavailableException} while the manager is starting
     */
    CustomerProvisioningService(Supplier<EmbeddedFabric> fabric, String key) {
        this.fabric = fabric;
        this.keyDigest = digest(key);
    }

    /**
     * Configures this process's embedded manager. Members on separate machines can all use the same environment variables.
     */
    static EmbeddedManager.Builder managerBuilder() {
        EmbeddedManager.Builder builder = EmbeddedManager.builder(
                Path.of(requireEnv("FABRIC_DATA")),
                List.of(requireEnv("SHOP_MEMBERS").split(",", -1)),
                requireEnv("SHOP_SECRET"));
        Optional.ofNullable(System.getenv("SHOP_SELF")).ifPresent(builder::self);
        Optional.ofNullable(System.getenv("FABRIC_NAME")).ifPresent(builder::name);
        Optional.ofNullable(System.getenv("SHOP_POOLS"))
                .map(pools -> Stream.of(pools.split(",", -1)).map(Prefix::parse).toList())
                .ifPresent(builder::pools);
        return System.getenv("SHOP_WITHOUT_TUNNEL") == null ? builder.tunnel() : builder;
    }

    static String requireEnv(String name) {
        return Objects.requireNonNull(System.getenv(name), () -> "environment variable " + name + " must be set");
    }

    /** Returns whether the given API key is the one for staff. Comparing digests prevents timing attacks. */
    boolean isStaff(@Nullable String presentedKey) {
        return presentedKey != null && digest(presentedKey).equals(keyDigest);
    }

    private static Bytes digest(String text) {
        return Bytes.sha256(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Creates the join token for the machines in a customer's order. A retry within a minute returns the same token on
     * any member.
     */
    CompletionStage<String> sell(String customer, String order, int boxes) {
        CreateTokenRequest tokenRequest =
                CreateTokenRequest.builder().uses(boxes).ttl(Duration.ofDays(7)).build();
        return fabric.get()
                .tenant(customer)
                .issue(SHOP_ACTOR, new RequestId("order-" + order), tokenRequest)
                .thenApply(TokenIssuer.IssuedToken::text);
    }

    List<BoxSummary> boxes(String customer) {
        return fabric.get().tenant(customer).nodes().stream()
                .map(node -> new BoxSummary(node.name(), node.addresses(), node.joined()))
                .toList();
    }

    /** Returns the HTTP status for an exception thrown by this class. */
    static int statusOf(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof UnavailableException) {
            return 503;
        }
        return cause instanceof CommandRejectedException || cause instanceof IllegalArgumentException ? 400 : 500;
    }
}
