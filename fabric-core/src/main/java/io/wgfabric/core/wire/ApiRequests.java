package io.wgfabric.core.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.api.security.Operator;
import io.wgfabric.core.crypto.OperatorCredential;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Request bodies of the manager REST API, shared by the server, the agent and the CLI. */
public final class ApiRequests {
    private ApiRequests() {}

    /** The body of {@code POST /v1/ipam/pools}. */
    public record AddPoolRequest(@Nullable Prefix pool) {}

    /** The body of {@code POST /v1/ipam/reservations}. */
    public record ReserveAddressRequest(
            @Nullable Address address, @Nullable NodeName name) {}

    /** The body of {@code POST /v1/dns/records}. */
    public record AddDnsRecordRequest(NodeName name, String target) {
        public AddDnsRecordRequest {
            Objects.requireNonNull(name);
            Objects.requireNonNull(target);
        }
    }

    /** The body of {@code PUT /v1/dns/domain}. */
    public record SetDomainRequest(String domain) {
        public SetDomainRequest {
            Objects.requireNonNull(domain);
        }
    }

    /**
     * The body of {@code PUT /v1/mesh}. The request replaces both the topology and the key rotation interval.
     *
     * @param topology {@code mesh} or {@code hub}
     * @param rotateEverySeconds the key rotation interval; null disables automatic rotation
     */
    public record MeshSettingsRequest(
            @Nullable String topology, @Nullable Long rotateEverySeconds) {}

    /** The body of {@code PUT /v1/mesh/preshared-keys}. */
    public record SetPresharedKeysRequest(boolean on) {}

    /**
     * A request to publish a node's new WireGuard public key. It is the body of {@code POST /v1/nodes/ID/keys}, sent
     * for one interface during a key rotation.
     */
    public record PublishKeyRequest(InterfaceSlot plane, PublicKey key) {
        public PublishKeyRequest {
            Objects.requireNonNull(plane);
            Objects.requireNonNull(key);
        }
    }

    /** The body of {@code PUT /v1/nodes/ID/reach}: a node's current endpoints. */
    public record UpdateEndpointsRequest(
            NodeEndpoints endpoints, @Nullable ManagerEndpoints services) {
        public UpdateEndpointsRequest {
            Objects.requireNonNull(endpoints);
        }
    }

    /** The body of {@code POST /v1/nodes/ID/quarantine}. Without a duration, it lasts until the node is released. */
    public record QuarantineRequest(String reason, @Nullable Long seconds) {}

    /** The body of {@code PUT /v1/nodes/ID/ipv6}. */
    public record SetIpv6Request(boolean enabled) {}

    /** The body of {@code PUT /v1/nodes/ID/hub}. */
    public record SetHubRequest(boolean hub) {}

    /** The body of {@code PUT /v1/nodes/ID/name}. */
    public record RenameNodeRequest(NodeName name) {
        public RenameNodeRequest {
            Objects.requireNonNull(name);
        }
    }

    /** The body of {@code PUT /v1/nodes/ID/tags}, which replaces all of the node's tags. */
    public record SetTagsRequest(SortedSet<String> tags) {
        public SetTagsRequest {
            tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
        }
    }

    /**
     * A request to replace all subnet routes of a node. It is the body of {@code PUT /v1/nodes/ID/routes} and {@code
     * /offered-routes}.
     */
    public record SetRoutesRequest(List<Prefix> networks) {
        public SetRoutesRequest {
            networks = List.copyOf(networks);
        }
    }

    /**
     * The body of {@code POST /v1/operators}. The client generates the credential and keeps its secret, so a retry
     * through another manager is identical.
     *
     * @param access {@code viewer}, {@code operator} or {@code admin}
     * @param secretHash the SHA-256 of the 32-byte secret
     */
    public record CreateOperatorRequest(
            @Nullable OperatorId id,
            @Nullable String name,
            @Nullable String access,
            @Nullable Bytes secretHash) {
        /**
         * Converts this request to an {@link Operator}. Throws {@link IllegalArgumentException} for a missing or
         * invalid field.
         */
        public Operator operator() {
            if (id == null || name == null || access == null || secretHash == null) {
                throw new IllegalArgumentException(
                        "fields id, name, access and secretHash are required to create an operator");
            }
            return new Operator(id, name, Operator.AccessLevel.parse(access), secretHash);
        }
    }

    /**
     * The body of {@code PUT /v1/identity-provider}. See {@link IdentityProvider} for the meaning of each field.
     *
     * @param roles maps each group to {@code viewer}, {@code operator} or {@code admin}
     * @param scopes defaults to {@code openid} and {@code profile}
     * @param groupsClaim defaults to {@code groups}
     * @param recheckSeconds defaults to 300
     */
    public record IdentityProviderSettings(
            String issuer,
            String client,
            Map<String, String> roles,
            @Nullable List<String> scopes,
            @Nullable String groupsClaim,
            @Nullable Integer recheckSeconds) {
        public static IdentityProviderSettings of(IdentityProvider provider) {
            Map<String, String> roles = new TreeMap<>();
            provider.roles().forEach((group, access) -> roles.put(group, access.text()));
            int recheck = (int) provider.recheck().toSeconds();
            return new IdentityProviderSettings(
                    provider.issuer(), provider.client(), roles, provider.scopes(), provider.groupsClaim(), recheck);
        }

        /**
         * Converts these settings to an {@link IdentityProvider}. Throws {@link IllegalArgumentException} if a field is
         * missing or invalid.
         */
        public IdentityProvider provider() {
            if (issuer == null
                    || client == null
                    || roles == null
                    || (scopes != null && scopes.stream().anyMatch(Objects::isNull))) {
                throw new IllegalArgumentException("identity provider settings require the fields 'issuer', 'client'"
                        + " and 'roles'; each entry of 'scopes' must be a string");
            }
            if (toString().contains(OperatorCredential.PREFIX)) {
                throw new IllegalArgumentException("identity provider settings must not contain an operator credential;"
                        + " remove the value that starts with '" + OperatorCredential.PREFIX + "'");
            }
            Map<String, Operator.AccessLevel> parsed = new TreeMap<>();
            roles.forEach((group, access) -> parsed.put(group, Operator.AccessLevel.parse(access)));
            return new IdentityProvider(
                    issuer,
                    client,
                    Objects.requireNonNullElse(scopes, List.of("openid", "profile")),
                    Objects.requireNonNullElse(groupsClaim, "groups"),
                    parsed,
                    Duration.ofSeconds(Objects.requireNonNullElse(recheckSeconds, 300)));
        }
    }

    /**
     * The body of {@code POST /v1/sign-in}.
     *
     * @param code the code from a sign-in link or from the identity provider's redirect
     * @param state the provider's {@code state} parameter; omitted for a link
     */
    public record SignInRequest(String code, @Nullable String state) {
        public SignInRequest {
            Objects.requireNonNull(code);
        }

        @Override
        public String toString() {
            return "SignInRequest";
        }
    }

    /** The body of {@code POST /v1/signing-keys/{key}/retire}. It names the old key so that retries are safe. */
    public record RetireKeyRequest(@Nullable Integer generation) {}
}
