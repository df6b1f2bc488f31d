package io.wgfabric.manager.internal.rest.openapi;

import static java.util.Map.entry;

import io.wgfabric.api.net.AddressStatus;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.TunnelStatus;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Token;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceMessages;
import io.wgfabric.protocol.internal.wire.ApiResponses;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
import io.wgfabric.protocol.internal.wire.CreateOperatorResponse;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.protocol.internal.wire.NodeInfo;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import io.wgfabric.protocol.internal.wire.ProbeMessages;
import io.wgfabric.protocol.internal.wire.RaftRole;
import io.wgfabric.protocol.internal.wire.SigningKeyInfo;
import io.wgfabric.protocol.internal.wire.StatusResponse;
import io.wgfabric.protocol.internal.wire.TokenInfo;
import java.util.Map;

/** Names the schemas. They become classes in generated clients, so changing a name breaks client code. */
final class SchemaNames {
    /** The types whose Java name would be ambiguous or meaningless in a flat namespace. */
    private static final Map<Class<?>, String> RENAMED = Map.ofEntries(
            entry(Actor.Kind.class, "ActorKind"),
            entry(AddressStatus.State.class, "AddressState"),
            entry(AgentlessDeviceMessages.AddDeviceResponse.class, "AddedDevice"),
            entry(ApiResponses.DnsNameInfo.class, "DnsRecord"),
            entry(ApiResponses.DnsResponse.class, "DnsSettings"),
            entry(ApiResponses.IdentityProviderInfo.class, "SignInProvider"),
            entry(ApiResponses.IdentityProviderResponse.class, "IdentityProviderStatus"),
            entry(ApiResponses.MeshResponse.class, "MeshSettings"),
            entry(ApiResponses.PairInfo.class, "Tunnel"),
            entry(ApiResponses.PolicyResponse.class, "PolicyStatus"),
            entry(ApiResponses.SetTimeResponse.class, "TimeCorrection"),
            entry(CertificateResponse.class, "RenewedCertificate"),
            entry(CreateOperatorResponse.class, "CreatedOperator"),
            entry(DnsRecord.Type.class, "DnsRecordType"),
            entry(DnsSettings.Upstream.class, "DnsUpstream"),
            entry(HeartbeatResponse.class, "HeartbeatResult"),
            entry(JoinResponse.class, "JoinResult"),
            entry(KeyRotation.Phase.class, "KeyRotationPhase"),
            entry(Node.State.class, "NodeState"),
            entry(NodeInfo.Status.class, "NodeStatus"),
            entry(PresharedKeyResponse.class, "PresharedKeys"),
            entry(ProbeMessages.ProbeResponse.class, "ProbeOutcome"),
            entry(RaftRole.class, "RaftRole"),
            entry(SigningKeyInfo.State.class, "SigningKeyState"),
            entry(StatusResponse.class, "ClusterStatus"),
            entry(StatusResponse.RaftInfo.class, "RaftStatus"),
            entry(Token.State.class, "TokenState"),
            entry(TokenInfo.CreateTokenResponse.class, "CreatedToken"),
            entry(TunnelStatus.Transport.class, "RelayTransport"));

    private SchemaNames() {}

    /** Returns a name that does not end in "Response", which oapi-codegen appends to operation IDs for its own types. */
    static String of(Class<?> type) {
        return RENAMED.getOrDefault(type, type.getSimpleName().replaceFirst("(Info|Response)$", ""));
    }
}
