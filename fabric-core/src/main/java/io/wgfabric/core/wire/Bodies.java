package io.wgfabric.core.wire;

import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.IdentityProvider;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Operator;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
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

/** The bodies of requests to managers, as the server reads them and agents and commands write them. */
public final class Bodies {
    private Bodies() {}

    /** The body of {@code POST /v1/ipam/pools}. */
    public record NewPool(@Nullable Prefix pool) {}

    /** The body of {@code POST /v1/ipam/reservations}. */
    public record NewReservation(
            @Nullable Address address, @Nullable NodeName name) {}

    /** The body of {@code POST /v1/dns/records}. */
    public record NewRecord(NodeName name, String target) {
        public NewRecord {
            Objects.requireNonNull(name);
            Objects.requireNonNull(target);
        }
    }

    /** The body of {@code PUT /v1/dns/domain}. */
    public record NewDomain(String domain) {
        public NewDomain {
            Objects.requireNonNull(domain);
        }
    }

    /**
     * The body of {@code PUT /v1/mesh}, which sets both values.
     *
     * @param topology {@code mesh} or {@code hub}
     * @param rotateEverySeconds null for never
     */
    public record NewPolicy(
            @Nullable String topology, @Nullable Long rotateEverySeconds) {}

    /** The body of {@code PUT /v1/mesh/preshared-keys}. */
    public record OnOrOff(boolean on) {}

    /** The body of {@code POST /v1/nodes/ID/keys}: the new key of a plane that is being rotated. */
    public record NewKey(InterfaceSlot plane, PublicKey key) {
        public NewKey {
            Objects.requireNonNull(plane);
            Objects.requireNonNull(key);
        }
    }

    /** The body of {@code PUT /v1/nodes/ID/reach}: the places where a node is reached now. */
    public record Reach(NodeEndpoints endpoints, @Nullable ManagerServices services) {
        public Reach {
            Objects.requireNonNull(endpoints);
        }
    }

    /**
     * The body of {@code POST /v1/nodes/ID/quarantine}.
     *
     * @param seconds the time after which it ends by itself; if left out, it lasts until the node is released
     */
    public record Reason(String reason, @Nullable Long seconds) {}

    /** The body of {@code PUT /v1/nodes/ID/hub}. */
    public record HubOrNot(boolean hub) {}

    /** The body of {@code PUT /v1/nodes/ID/name}. */
    public record NewName(NodeName name) {
        public NewName {
            Objects.requireNonNull(name);
        }
    }

    /** The body of {@code PUT /v1/nodes/ID/tags}: always all tags of the node. */
    public record Tags(SortedSet<String> tags) {
        public Tags {
            tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
        }
    }

    /** The body of {@code PUT /v1/nodes/ID/routes} and {@code /offered-routes}: always all networks. */
    public record Networks(List<Prefix> networks) {
        public Networks {
            networks = List.copyOf(networks);
        }
    }

    /**
     * The body of {@code POST /v1/operators}. The caller has made the credential and keeps its secret, so a repeat
     * through another manager is the same request.
     *
     * @param access {@code viewer}, {@code operator} or {@code admin}
     * @param secretHash SHA-256 of the secret's 32 bytes
     */
    public record NewOperator(
            @Nullable OperatorId id,
            @Nullable String name,
            @Nullable String access,
            @Nullable Bytes secretHash) {
        /** @throws IllegalArgumentException if a field is missing, or has no such value */
        public Operator operator() {
            if (id == null || name == null || access == null || secretHash == null) {
                throw new IllegalArgumentException("a new operator needs id, name, access and secretHash");
            }
            return new Operator(id, name, Operator.AccessLevel.parse(access), secretHash);
        }
    }

    /**
     * The body of {@code PUT /v1/identity-provider}; {@link IdentityProvider} says what each value means.
     *
     * @param roles {@code viewer}, {@code operator} or {@code admin} for each group
     * @param scopes {@code openid} and {@code profile} if left out
     * @param groupsClaim {@code groups} if left out
     * @param recheckSeconds 300 if left out
     */
    public record ProviderSettings(
            String issuer,
            String client,
            Map<String, String> roles,
            @Nullable List<String> scopes,
            @Nullable String groupsClaim,
            @Nullable Integer recheckSeconds) {
        public static ProviderSettings of(IdentityProvider provider) {
            Map<String, String> roles = new TreeMap<>();
            provider.roles().forEach((group, access) -> roles.put(group, access.text()));
            return new ProviderSettings(
                    provider.issuer(), provider.client(), roles, provider.scopes(), provider.groupsClaim(), (int)
                            provider.recheck().toSeconds());
        }

        /** @throws IllegalArgumentException if a field is missing, or has no such value */
        public IdentityProvider provider() {
            if (issuer == null
                    || client == null
                    || roles == null
                    || (scopes != null && scopes.stream().anyMatch(Objects::isNull))) {
                throw new IllegalArgumentException(
                        "an identity provider needs issuer, client and roles, and its scopes are texts");
            }
            if (toString().contains(OperatorCredential.PREFIX)) {
                throw new IllegalArgumentException(
                        "anybody can read a provider's settings, so no credential belongs there");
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
     * @param code that of a link, or that with which the identity provider has sent the browser back
     * @param state the provider's {@code state}; left out for a link
     */
    public record SignInCode(String code, @Nullable String state) {
        public SignInCode {
            Objects.requireNonNull(code);
        }

        @Override
        public String toString() {
            return "SignInCode";
        }
    }

    /**
     * The body of {@code POST /v1/signing-keys/{key}/retire}.
     *
     * @param generation the generation of the old key, so that a repeat does not mean the next one
     */
    public record Retirement(@Nullable Integer generation) {}
}
