package io.wgfabric.manager.internal.rest.messages;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.internal.state.IdentityProvider.ClientAuthMethod;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.core.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.codec.Json;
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

    /**
     * A request to add an address pool.
     *
     * @param pool an IPv4 or IPv6 network that overlaps no other pool
     */
    public record AddPoolRequest(Prefix pool) {}

    /**
     * A request to reserve an overlay address for a node name.
     *
     * @param address an address in one of the pools
     * @param name the name of the node that gets the address when it joins
     */
    public record ReserveAddressRequest(Address address, NodeName name) {}

    /**
     * A request to add a custom record to the cluster's DNS domain.
     *
     * @param name the record's name without the domain, such as {@code db}, {@code _ldap._tcp} or {@code *.apps}
     * @param target an IP address (A or AAAA), a node name (CNAME), {@code PRIORITY WEIGHT PORT HOST} (SRV), or
     *     double-quoted strings (TXT)
     * @param type the record type; null to infer it from the target. With {@code TXT}, the target needs no quotes
     */
    public record AddDnsRecordRequest(
            DnsName name,
            String target,
            @Nullable @TextOf(DnsRecord.Type.class) String type) {
        public AddDnsRecordRequest {
            Objects.requireNonNull(name);
            Objects.requireNonNull(target);
        }
    }

    /**
     * A request to change the cluster's DNS domain.
     *
     * @param domain the suffix of every name, such as {@code fabric.internal}: lower case, at most 128 characters
     */
    public record SetDomainRequest(String domain) {
        public SetDomainRequest {
            Objects.requireNonNull(domain);
        }
    }

    /**
     * A request to replace the topology, the key rotation interval, the relay rate and the MTU.
     *
     * @param topology which nodes have direct tunnels to each other
     * @param rotateEverySeconds the age at which WireGuard keys are rotated; null to disable automatic rotation
     * @param relayMbps the megabits per second that each relay forwards; 0 to forward no traffic. Default: 1000
     * @param mtu the upper bound of the overlay MTU, from 1280 to 8920 bytes. Default: 1420
     * @param flowLogs whether nodes record their connections. Default: false
     */
    public record MeshSettingsRequest(
            @TextOf(Topology.class) String topology,
            @Nullable Long rotateEverySeconds,
            @Nullable Integer relayMbps,
            @Nullable Integer mtu,
            @Nullable Boolean flowLogs) {}

    /**
     * A request to enable or disable WireGuard preshared keys (PSKs).
     *
     * @param enabled whether each pair of nodes uses a PSK
     */
    public record SetPresharedKeysRequest(boolean enabled) {}

    /**
     * A request to isolate a node from all other nodes.
     *
     * @param reason why the node is quarantined, shown as the cause of its status
     * @param seconds the duration of the quarantine; null to keep it until the node is released
     */
    public record QuarantineRequest(String reason, @Nullable Long seconds) {}

    /**
     * A request to change when a device is removed.
     *
     * @param ttlSeconds the lifetime from now on, or 0 for no expiry
     */
    public record RenewDeviceRequest(Long ttlSeconds) {
        public RenewDeviceRequest {
            Objects.requireNonNull(ttlSeconds);
        }
    }

    /**
     * A request to make a node a hub, or to end that role.
     *
     * @param hub whether the node forwards traffic between other nodes
     */
    public record SetHubRequest(boolean hub) {}

    /**
     * A request to change a node's name.
     *
     * @param name the new name, which no other node may have
     */
    public record RenameNodeRequest(NodeName name) {
        public RenameNodeRequest {
            Objects.requireNonNull(name);
        }
    }

    /**
     * A request to replace all tags of a node.
     *
     * @param tags the new tags; an empty list removes all
     */
    public record SetTagsRequest(SortedSet<String> tags) {
        public SetTagsRequest {
            tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
        }
    }

    /**
     * A request to create an API credential. The client generates an ID and a secret of 32 random bytes, so a retry
     * through another manager is identical. The bearer token is {@code wgfop.ID.SECRET}, with the secret in unpadded
     * Base64url.
     *
     * @param id a random ID that the client chooses
     * @param name the unique name of the person or program that uses the credential
     * @param role the role that the credential grants
     * @param secretHash the SHA-256 of the 32-byte secret
     * @param tags the only tags whose nodes and tokens the credential may change; absent for no such limit
     * @param owner the name or ID of the user who will hold the credential; an unknown name creates a local user
     * @param ttlSeconds the lifetime, at most 366 days; absent for no expiry
     * @param description a note on the purpose of the credential
     */
    public record CreateOperatorRequest(
            OperatorId id,
            String name,
            @TextOf(OperatorRole.class) String role,
            Bytes secretHash,
            @Nullable SortedSet<String> tags,
            @Nullable String owner,
            @Nullable Long ttlSeconds,
            @Nullable String description) {
        /**
         * Converts this request to an {@link Operator}. Throws {@link IllegalArgumentException} for an invalid field.
         */
        public Operator operator() {
            return new Operator(id, name, OperatorRole.parse(role), secretHash, tags, null, null, null);
        }
    }

    /**
     * The settings of the OpenID Connect provider through which users sign in.
     *
     * <p>See {@link IdentityProvider} for the limits.
     *
     * @param issuer the provider's issuer URL
     * @param client the cluster's client ID at the provider
     * @param roles the role of each group; a user gets the highest role among their groups, and no access without one
     * @param scopes the scopes to request; defaults to {@code openid}, {@code profile} and {@code offline_access}
     * @param groupsClaim the claim that lists a user's groups; defaults to {@code groups}
     * @param recheckSeconds how often an account is revalidated with the provider; defaults to 300
     * @param maxUnconfirmedSeconds how long a user keeps access while those checks fail; defaults to 24 hours
     * @param ca the PEM certificates that the provider's TLS certificate must chain to; defaults to the Java trust store
     * @param clientSecret the secret of a confidential client; never returned
     * @param clientAuthMethod {@code client_secret_basic}, the default with a secret, or {@code client_secret_post};
     *     without {@code clientSecret}, it keeps the stored secret
     * @param authorizationParameters additional parameters of a browser's authorization request, such as {@code prompt}
     * @param nodes which users may own nodes; absent if none may
     */
    public record IdentityProviderSettings(
            String issuer,
            String client,
            Map<String, @TextOf(OperatorRole.class) String> roles,
            @Nullable List<String> scopes,
            @Nullable String groupsClaim,
            @Nullable Integer recheckSeconds,
            @Nullable Long maxUnconfirmedSeconds,
            @Nullable String ca,
            @Nullable String clientSecret,
            @Nullable @TextOf(ClientAuthMethod.class) String clientAuthMethod,
            @Nullable Map<String, String> authorizationParameters,
            @Nullable UserNodeSettings nodes) {
        public static IdentityProviderSettings of(IdentityProvider provider) {
            Map<String, String> roles = new TreeMap<>();
            provider.roles().forEach((group, access) -> roles.put(group, access.text()));
            int recheck = (int) provider.recheck().toSeconds();
            return new IdentityProviderSettings(
                    provider.issuer(),
                    provider.client(),
                    roles,
                    provider.scopes(),
                    provider.groupsClaim(),
                    recheck,
                    provider.maxUnconfirmed().toSeconds(),
                    provider.ca(),
                    null,
                    provider.clientAuthMethod() == null
                            ? null
                            : provider.clientAuthMethod().text(),
                    provider.authorizationParameters(),
                    provider.nodes() == null ? null : UserNodeSettings.of(provider.nodes()));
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
            if (clientSecret != null && !clientSecret.matches("(?!\\s*$)[ -~]{1,1024}")) {
                throw new IllegalArgumentException("the client secret must be 1 to 1024 printable ASCII characters");
            }
            requireNoCredential("identity provider settings", this);
            Map<String, OperatorRole> parsed = new TreeMap<>();
            roles.forEach((group, access) -> parsed.put(group, OperatorRole.parse(access)));
            return new IdentityProvider(
                    issuer,
                    client,
                    Objects.requireNonNullElse(scopes, List.of("openid", "profile", "offline_access")),
                    Objects.requireNonNullElse(groupsClaim, "groups"),
                    parsed,
                    Duration.ofSeconds(Objects.requireNonNullElse(recheckSeconds, 300)),
                    maxUnconfirmedSeconds == null ? Duration.ofDays(1) : Duration.ofSeconds(maxUnconfirmedSeconds),
                    ca,
                    authMethod(),
                    authorizationParameters,
                    nodes == null ? null : nodes.toUserNodes());
        }

        private @Nullable ClientAuthMethod authMethod() {
            if (clientAuthMethod != null) {
                return ClientAuthMethod.parse(clientAuthMethod);
            }
            return clientSecret == null ? null : ClientAuthMethod.CLIENT_SECRET_BASIC;
        }

        @Override
        public String toString() {
            return "IdentityProviderSettings[" + issuer + "]";
        }
    }

    /**
     * The conditions under which the provider's users add their own nodes.
     *
     * @param groups the groups whose members may own nodes
     * @param maxPerUser how many nodes each of them may own; defaults to 10
     * @param expirySeconds how long a node has access after its owner has signed in for it; defaults to 30 days
     * @param trustNames whether users cannot choose their user names at the provider, so that the names need no
     *     approval; defaults to false
     * @param deviceFlow whether users may also approve a node with a code on the provider's page; defaults to true
     */
    public record UserNodeSettings(
            SortedSet<String> groups,
            @Nullable Integer maxPerUser,
            @Nullable Long expirySeconds,
            @Nullable Boolean trustNames,
            @Nullable Boolean deviceFlow) {
        static UserNodeSettings of(IdentityProvider.UserNodes nodes) {
            return new UserNodeSettings(
                    nodes.groups(),
                    nodes.maxPerUser(),
                    nodes.expiry().toSeconds(),
                    nodes.trustNames(),
                    nodes.deviceFlow());
        }

        IdentityProvider.UserNodes toUserNodes() {
            return new IdentityProvider.UserNodes(
                    Objects.requireNonNullElse(groups, Collections.emptySortedSet()),
                    Objects.requireNonNullElse(maxPerUser, 10),
                    expirySeconds == null ? Duration.ofDays(30) : Duration.ofSeconds(expirySeconds),
                    Boolean.TRUE.equals(trustNames),
                    !Boolean.FALSE.equals(deviceFlow));
        }
    }

    /**
     * A request to give a node a tag for a limited time.
     *
     * @param tag the tag, which the node must not have permanently
     * @param seconds the time from now until the tag is removed, at most 366 days
     * @param reason why the access is needed, for the audit log
     */
    public record GrantTagRequest(String tag, long seconds, String reason) {}

    /**
     * A request to exchange a single-use code for a web UI session.
     *
     * @param code the code from a sign-in link or from the identity provider's redirect
     * @param state the provider's {@code state} parameter; omitted for a link
     * @param iss the provider's {@code iss} parameter (RFC 9207), if it sent one
     * @param error the error that the provider sent; {@code code} is then empty
     */
    public record SignInRequest(
            String code,
            @Nullable String state,
            @Nullable String iss,
            @Nullable String error) {
        public SignInRequest {
            Objects.requireNonNull(code);
        }

        @Override
        public String toString() {
            return "SignInRequest";
        }
    }

    /**
     * A request to retire an old signing key. It names the key so that retries are safe.
     *
     * @param generation the generation to retire: the signing key's {@code oldest} value
     */
    public record RetireKeyRequest(int generation) {}

    /** Rejects a value that every viewer will be able to read, if a credential was pasted into it by mistake. */
    static void requireNoCredential(String subject, Object value) {
        if (Json.mapper().writeValueAsString(value).contains(OperatorCredential.PREFIX)) {
            throw new IllegalArgumentException(
                    subject + " must not contain an operator credential; remove the value that starts with '"
                            + OperatorCredential.PREFIX + "'");
        }
    }

    /**
     * The definition of a service.
     *
     * @param tag the tag that a node needs to be a replica
     */
    public record SetServiceRequest(String tag) {}
}
