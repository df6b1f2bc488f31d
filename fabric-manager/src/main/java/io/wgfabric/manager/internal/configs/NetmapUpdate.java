package io.wgfabric.manager.internal.configs;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.codec.CompactJwsSerializer;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.NetmapFactory.Audience;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.annotation.JsonSerialize;

/** The latest netmap of one audience, serialized once so that the same bytes can be streamed to each of its nodes. Thread-safe. */
public final class NetmapUpdate {
    /**
     * The netmap version that a subscribed node already has.
     *
     * @param version the latest state version ever sent to the node
     * @param signer the thumbprint of the key that signed the netmap of that version, or null if the node needs a full
     *     netmap
     * @param digest the digest of that netmap, or null if it is unknown
     */
    public record WatchPosition(
            StateVersion version,
            @Nullable String signer,
            @Nullable Bytes digest) {
        public static final WatchPosition NONE = new WatchPosition(StateVersion.NONE, null, null);
    }

    /**
     * A serialized netmap update. {@code position} is the node's version after receiving it. Do not modify the bytes.
     */
    @SuppressWarnings("ArrayRecordComponent")
    record EncodedUpdate(byte[] bytes, WatchPosition position) {}

    /** A stream message that contains a full netmap and the deltas that follow it. */
    private record FullNetmapMessage(
            @JsonSerialize(using = CompactJwsSerializer.class)
            String netmap,

            List<String> deltas) {}

    private final Audience audience;
    private final PublishedNetmap published;
    private volatile @Nullable EncodedUpdate full;

    public NetmapUpdate(Audience audience, PublishedNetmap published) {
        this.audience = audience;
        this.published = published;
    }

    public PublishedNetmap published() {
        return published;
    }

    /** Returns the position of a node that has received this update. */
    WatchPosition position() {
        return new WatchPosition(published.stateVersion(), published.signer().id(), published.digest());
    }

    public Audience audience() {
        return audience;
    }

    /**
     * Encodes the netmap update that a node needs. This is a delta if the missed changes are available, and otherwise the
     * full netmap. Returns null if the node is up to date or ahead of this manager.
     *
     * @param received the last update that the node is known to have; null if there is none
     */
    @Nullable EncodedUpdate encodeAfter(WatchPosition position, @Nullable NetmapUpdate received) {
        StateVersion latest = published.stateVersion();
        boolean sameSigner = published.signer().id().equals(position.signer());
        if (latest.isBefore(position.version()) || (sameSigner && latest.equals(position.version()))) {
            return null;
        }
        if (!sameSigner) {
            return encodeFull();
        }
        PublishedNetmap.PublishedDelta missed = received == null || received.audience.equals(audience)
                ? published.deltaSince(position.version(), position.digest())
                : published.deltaFrom(received.published);
        if (missed == null && received != null && !published.isShared()) {
            // Such a netmap retains only a few small deltas.
            missed = published.deltaFrom(received.published);
        }
        return missed == null ? encodeFull() : new EncodedUpdate(missed.line(), position());
    }

    private EncodedUpdate encodeFull() {
        EncodedUpdate line = full;
        if (line == null) {
            synchronized (this) {
                line = full;
                if (line == null) {
                    SignedNetmap signed = published.signed();
                    byte[] json = Json.write(new FullNetmapMessage(signed.base(), signed.deltas()));
                    byte[] terminated = Arrays.copyOf(json, json.length + 1);
                    terminated[json.length] = '\n';
                    line = new EncodedUpdate(terminated, position());
                    full = published.isShared() ? line : null;
                }
            }
        }
        return line;
    }
}
