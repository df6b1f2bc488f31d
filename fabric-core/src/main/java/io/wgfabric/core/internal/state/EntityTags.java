package io.wgfabric.core.internal.state;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.PolicyVersion;
import io.wgfabric.api.internal.state.SettingFields;
import io.wgfabric.api.mesh.MeshSettings;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the versions of the documents that callers read, edit and write back as a whole (RFC 9110 section 8.8.3). A
 * command whose {@code ifMatch} names another version is rejected, so that it cannot undo a change that its author has
 * not seen. The state machine evaluates the tags, so their format cannot change without a feature level.
 */
public final class EntityTags {
    private static final int DIGITS = 16;

    private EntityTags() {}

    /** Returns the number of the active policy version, or 0 if no policy was ever set. */
    public static String ofPolicy(List<PolicyVersion> versions) {
        return Integer.toString(
                versions.isEmpty() ? 0 : versions.get(versions.size() - 1).number());
    }

    public static String of(MeshSettings settings) {
        return digest(SettingFields.explicit(settings).toString());
    }

    /** Covers only the tags and approved routes, so that the node's own updates do not conflict with an operator's. */
    public static String of(Node node) {
        return digest(node.id() + " " + node.tags() + " " + node.routing().approved());
    }

    private static String digest(String content) {
        return Bytes.sha256(content.getBytes(StandardCharsets.UTF_8)).hex().substring(0, DIGITS);
    }

    /** Returns a rejection unless {@code ifMatch} is null or names the active policy. */
    public static @Nullable CommandHandlerResult checkPolicy(StateTransaction tx, @Nullable String ifMatch) {
        String version = ofPolicy(tx.requireCluster().policyVersions());
        return compare("policy", ifMatch, version, MessageCode.POLICY_CHANGED.with(version));
    }

    /** Returns a rejection unless {@code ifMatch} is null or names the current mesh settings. */
    public static @Nullable CommandHandlerResult checkMeshSettings(StateTransaction tx, @Nullable String ifMatch) {
        return compare(
                "mesh", ifMatch, of(tx.requireCluster().meshSettings()), MessageCode.MESH_SETTINGS_CHANGED.with());
    }

    /** Returns a rejection unless {@code ifMatch} is null or names the node's settings. An unknown node passes. */
    public static @Nullable CommandHandlerResult checkNode(StateTransaction tx, NodeId id, @Nullable String ifMatch) {
        Node node = tx.nodes().get(id);
        return node == null
                ? null
                : compare(id.text(), ifMatch, of(node), MessageCode.NODE_SETTINGS_CHANGED.with(node.name()));
    }

    private static @Nullable CommandHandlerResult compare(
            String subject, @Nullable String expected, String current, Message conflict) {
        return expected == null || expected.equals(current)
                ? null
                : CommandHandlerResult.rejected(subject, ProblemType.PRECONDITION_FAILED, conflict);
    }
}
