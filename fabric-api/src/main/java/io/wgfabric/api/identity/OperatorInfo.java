package io.wgfabric.api.identity;

import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Provenance;
import io.wgfabric.api.internal.schema.TextOf;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * An API credential, without its secret.
 *
 * @param id the public part of the credential
 * @param name the unique name of the person or program that uses the credential
 * @param role the role that the credential grants
 * @param tags the only tags whose nodes and tokens the credential may change; absent for no such limit
 * @param owner the name of the user who holds the credential; absent if none was named
 * @param expires when the credential stops working; absent if it does not expire
 * @param provenance who created the credential and why, and its last use, which may be up to an hour out of date
 * @param problem why the credential does not work, because its owner or creator has no access; absent if they have
 */
public record OperatorInfo(
        OperatorId id,
        String name,
        @TextOf(OperatorRole.class) String role,
        Optional<SortedSet<String>> tags,
        @Nullable String owner,
        @Nullable Instant expires,
        Provenance provenance,
        @Nullable String problem) {}
