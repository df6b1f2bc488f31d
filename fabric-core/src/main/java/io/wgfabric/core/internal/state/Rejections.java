package io.wgfabric.core.internal.state;

import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.remedy.MessageRemedies;
import io.wgfabric.api.internal.state.Token;

/** The rejections that the commands of several features share. */
public final class Rejections {
    private Rejections() {}

    public static CommandHandlerResult nodeNotFound(NodeId node) {
        return rejected(node, ProblemType.NODE_UNKNOWN, MessageCode.NODE_NOT_FOUND, node);
    }

    public static CommandHandlerResult reasonTooLong(NodeId node) {
        return rejected(node, ProblemType.INVALID, MessageCode.REASON_TOO_LONG, ClusterLimits.MAX_REASON_LENGTH);
    }

    public static CommandHandlerResult tenantNotFound(Object subject, String tenant) {
        return rejected(subject, ProblemType.NOT_FOUND, MessageCode.TENANT_NOT_FOUND, tenant);
    }

    /** Returns the rejection of a role that would let a tenant's node act for the whole cluster, or share its users. */
    public static CommandHandlerResult unsupportedForTenant(Object subject) {
        return rejected(subject, ProblemType.INVALID, MessageCode.TENANT_FEATURE_UNSUPPORTED);
    }

    /**
     * Returns the suffix with which a hint to replace a token names its tenant. Without it, the new token would admit a
     * tenant's machine as one of the cluster's own nodes.
     */
    public static String tenantOption(Token token) {
        return token.tenant() == null ? "" : MessageRemedies.TENANT_SEPARATOR + token.tenant();
    }
}
