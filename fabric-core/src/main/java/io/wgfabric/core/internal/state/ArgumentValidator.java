package io.wgfabric.core.internal.state;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.policy.PolicySelector;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates the arguments that the commands of several features share. A method returns the error, or null. */
public final class ArgumentValidator {
    private ArgumentValidator() {}

    public static @Nullable Message validateTags(Set<String> tags) {
        if (tags.size() > ClusterLimits.MAX_TAGS) {
            return MessageCode.TAG_LIMIT_REACHED.with(ClusterLimits.MAX_TAGS);
        }
        for (String tag : tags) {
            if (PolicySelector.isReservedTag(tag)) {
                return MessageCode.TAG_RESERVED.with();
            }
            if (!PolicySelector.isValidTag(tag)) {
                return MessageCode.TAG_INVALID.with(ClusterLimits.MAX_TAG_LENGTH);
            }
        }
        return null;
    }

    /** Validates the optional lifetime and description of something that grants access. */
    public static @Nullable Message validateGrant(@Nullable Duration duration, @Nullable String description) {
        if (duration != null
                && (duration.toSeconds() < 1 || duration.compareTo(ClusterLimits.MAX_GRANT_DURATION) > 0)) {
            return MessageCode.GRANT_DURATION_INVALID.with(ClusterLimits.MAX_GRANT_DURATION.toDays());
        }
        return description != null
                        && (description.trim().isEmpty()
                                || description.length() > ClusterLimits.MAX_REASON_LENGTH
                                || description.chars().anyMatch(Character::isISOControl))
                ? MessageCode.DESCRIPTION_INVALID.with(ClusterLimits.MAX_REASON_LENGTH)
                : null;
    }
}
