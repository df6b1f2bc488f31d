package io.wgfabric.api.internal.remedy;

import io.wgfabric.api.common.Remedy;
import org.jspecify.annotations.Nullable;

/** An exception whose message a {@link RemedyWording} can continue. */
public interface HasRemedy {
    @Nullable Remedy remedy();
}
