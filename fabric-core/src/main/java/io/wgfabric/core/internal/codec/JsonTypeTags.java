package io.wgfabric.core.internal.codec;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;

/** Jackson mix-ins that define the JSON type tags of events and outcomes. A tag must never change. */
final class JsonTypeTags {
    private JsonTypeTags() {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes({
        @JsonSubTypes.Type(name = "cluster-bootstrapped", value = Event.ClusterBootstrapped.class),
        @JsonSubTypes.Type(name = "token-created", value = Event.TokenCreated.class),
        @JsonSubTypes.Type(name = "token-revoked", value = Event.TokenRevoked.class),
        @JsonSubTypes.Type(name = "token-used", value = Event.TokenUsed.class),
        @JsonSubTypes.Type(name = "node-joined", value = Event.NodeJoined.class),
        @JsonSubTypes.Type(name = "node-changed", value = Event.NodeChanged.class),
        @JsonSubTypes.Type(name = "node-removed", value = Event.NodeRemoved.class),
        @JsonSubTypes.Type(name = "rejection-recorded", value = Event.RejectionRecorded.class),
        @JsonSubTypes.Type(name = "feature-level-raised", value = Event.FeatureLevelRaised.class),
        @JsonSubTypes.Type(name = "cluster-recovered", value = Event.ClusterRecovered.class),
        @JsonSubTypes.Type(name = "sealing-key-rotated", value = Event.SealingKeyRotated.class),
        @JsonSubTypes.Type(name = "pool-added", value = Event.PoolAdded.class),
        @JsonSubTypes.Type(name = "pool-removed", value = Event.PoolRemoved.class),
        @JsonSubTypes.Type(name = "address-reserved", value = Event.AddressReserved.class),
        @JsonSubTypes.Type(name = "address-released", value = Event.AddressReleased.class),
        @JsonSubTypes.Type(name = "operator-created", value = Event.OperatorCreated.class),
        @JsonSubTypes.Type(name = "operator-revoked", value = Event.OperatorRevoked.class),
        @JsonSubTypes.Type(name = "signing-key-changed", value = Event.SigningKeyChanged.class),
        @JsonSubTypes.Type(name = "mesh-settings-set", value = Event.MeshSettingsSet.class),
        @JsonSubTypes.Type(name = "preshared-keys-set", value = Event.PresharedKeysSet.class),
        @JsonSubTypes.Type(name = "time-set", value = Event.TimeSet.class),
        @JsonSubTypes.Type(name = "policy-set", value = Event.PolicySet.class),
        @JsonSubTypes.Type(name = "dns-changed", value = Event.DnsChanged.class),
        @JsonSubTypes.Type(name = "service-changed", value = Event.ServiceChanged.class),
        @JsonSubTypes.Type(name = "tenant-changed", value = Event.TenantChanged.class),
        @JsonSubTypes.Type(name = "identity-provider-set", value = Event.IdentityProviderSet.class),
        @JsonSubTypes.Type(name = "user-changed", value = Event.UserChanged.class),
        @JsonSubTypes.Type(name = "join-rules-set", value = Event.JoinRulesSet.class),
        @JsonSubTypes.Type(name = "tag-routes-set", value = Event.TagRoutesSet.class),
    })
    interface EventMixin {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "outcome")
    @JsonSubTypes({
        @JsonSubTypes.Type(name = "accepted", value = CommandOutcome.Accepted.class),
        @JsonSubTypes.Type(name = "rejected", value = CommandOutcome.Rejected.class),
    })
    interface OutcomeMixin {}
}
