package io.wgfabric.examples;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.manager.EmbeddedManager;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The business logic of an example shop that sells edge devices. A customer's devices (boxes) can reach only each
 * other. Thread-safe.
 */
final class CustomerProvisioningService {
    /** The header that carries the staff API key. A real shop would have its own user authentication. */
    static final String KEY_HEADER = "Shop-Key";

    /** An edge device as returned by the example shop's API. */
    record BoxSummary(NodeName name, List<Address> addresses, Instant joined) {}

    private final Fabric fabric;
    private final Bytes keyDigest;

    /** Creates a service that adds customers' machines to the cluster. */
    CustomerProvisioningService(Fabric fabric, String key) {
        this.fabric = fabric;
        this.keyDigest = digest(key);
    }

    /**
     * Configures this process's embedded manager. Members on separate machines can all use the same environment variables.
     */
    static EmbeddedManager.Builder managerBuilder() {
        EmbeddedManager.Builder builder = EmbeddedManager.builder(Path.of(requireEnv("FABRIC_DATA")))
                .members(List.of(requireEnv("SHOP_MEMBERS").split(",", -1)), requireEnv("SHOP_SECRET"))
                .withoutListener();
        Optional.ofNullable(System.getenv("SHOP_SELF")).ifPresent(builder::self);
        Optional.ofNullable(System.getenv("FABRIC_NAME")).ifPresent(builder::name);
        Optional.ofNullable(System.getenv("SHOP_POOLS"))
                .map(pools -> pools.split(",", -1))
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
    String sell(String customer, String order, int boxes) {
        // Tenants need an access policy. This creates one without rules, and leaves an existing one as it is.
        fabric.policy().update(policy -> policy);
        fabric.tenants().create(customer);
        return fabric.withIdempotencyKey("order-" + order)
                .tokens()
                .issue(token -> token.tenant(customer).uses(boxes).ttl(Duration.ofDays(7)))
                .token();
    }

    List<BoxSummary> boxes(String customer) {
        return fabric.tenants().nodes(customer).stream()
                .map(node -> new BoxSummary(node.name(), node.addresses(), node.joined()))
                .toList();
    }

    /** Returns the HTTP status for an exception thrown by this class. */
    static int statusOf(RuntimeException failure) {
        if (failure instanceof FabricException problem) {
            return problem.isRejection() ? 400 : 503;
        }
        return failure instanceof IllegalArgumentException ? 400 : 500;
    }
}
