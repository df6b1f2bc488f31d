package io.wgfabric.manager.internal.rest.openapi;

import static java.util.Map.entry;

import io.wgfabric.api.TokenInfo;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.net.AddressStatus;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsUpstream;
import io.wgfabric.api.node.NodeState;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.core.internal.log.RaftRole;
import io.wgfabric.manager.client.model.AddDeviceResponse;
import io.wgfabric.manager.client.model.CreateTokenResponse;
import io.wgfabric.manager.client.model.DnsNameInfo;
import io.wgfabric.manager.client.model.DnsResponse;
import io.wgfabric.manager.client.model.NodeInfo;
import io.wgfabric.manager.client.model.PolicyResponse;
import io.wgfabric.manager.client.model.ProbeResponse;
import io.wgfabric.manager.client.model.StatusResponse;
import io.wgfabric.manager.client.model.TunnelInfo;
import io.wgfabric.manager.internal.rest.messages.ApiResponses;
import io.wgfabric.manager.internal.rest.messages.CreateOperatorResponse;
import io.wgfabric.manager.internal.rest.messages.SigningKeyInfo;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import java.util.Map;

/** Names the schemas. They become classes in generated clients, so changing a name breaks client code. */
final class SchemaNames {
    /** The types whose Java name would be ambiguous or meaningless in a flat namespace. */
    private static final Map<Class<?>, String> RENAMED = Map.ofEntries(
            entry(AccessItem.Action.class, "RemovalAction"),
            entry(AccessItem.Kind.class, "AccessItemKind"),
            entry(Actor.Kind.class, "ActorKind"),
            entry(Actor.User.class, "ActingUser"),
            entry(AddressStatus.State.class, "AddressState"),
            entry(AddDeviceResponse.class, "AddedDevice"),
            entry(DnsNameInfo.class, "DnsRecord"),
            entry(DnsResponse.class, "DnsSettings"),
            entry(ApiResponses.IdentityProviderInfo.class, "SignInProvider"),
            entry(ApiResponses.IdentityProviderResponse.class, "IdentityProviderStatus"),
            entry(ApiResponses.MeshResponse.class, "MeshSettings"),
            entry(TunnelInfo.class, "Tunnel"),
            entry(PolicyResponse.class, "PolicyStatus"),
            entry(ApiResponses.SetTimeResponse.class, "TimeCorrection"),
            entry(CertificateResponse.class, "RenewedCertificate"),
            entry(CreateOperatorResponse.class, "CreatedOperator"),
            entry(DnsRecord.Type.class, "DnsRecordType"),
            entry(DnsUpstream.class, "DnsUpstream"),
            entry(HeartbeatResponse.class, "HeartbeatResult"),
            entry(JoinResponse.class, "JoinResult"),
            entry(KeyRotation.Phase.class, "KeyRotationPhase"),
            entry(NodeState.class, "NodeState"),
            entry(NodeInfo.Status.class, "NodeStatus"),
            entry(PresharedKeyResponse.class, "PresharedKeys"),
            entry(ProbeResponse.class, "ProbeOutcome"),
            entry(RaftRole.class, "RaftRole"),
            entry(SigningKeyInfo.State.class, "SigningKeyState"),
            entry(StatusResponse.class, "ClusterStatus"),
            entry(StatusResponse.RaftInfo.class, "RaftStatus"),
            entry(TokenInfo.State.class, "TokenState"),
            entry(CreateTokenResponse.class, "CreatedToken"),
            entry(TunnelStatus.Transport.class, "RelayTransport"),
            entry(UserInfo.Status.class, "UserStatus"));

    private SchemaNames() {}

    /** Returns a name that does not end in "Response", which oapi-codegen appends to operation IDs for its own types. */
    static String of(Class<?> type) {
        return RENAMED.getOrDefault(type, type.getSimpleName().replaceFirst("(Info|Response)$", ""));
    }
}
