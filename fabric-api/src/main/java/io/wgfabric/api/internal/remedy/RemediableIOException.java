package io.wgfabric.api.internal.remedy;

import io.wgfabric.api.common.Remedy;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A failure on this host whose remedy depends on the interface, such as an option of the CLI or a builder's method. */
public final class RemediableIOException extends IOException implements HasRemedy {
    private static final long serialVersionUID = 1L;

    private final transient Remedy remedy;

    public RemediableIOException(String message, Remedy remedy, @Nullable Throwable cause) {
        super(message, cause);
        this.remedy = remedy;
    }

    @Override
    public Remedy remedy() {
        return remedy;
    }
}
