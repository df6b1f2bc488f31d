package io.wgfabric.manager.internal.rest.watch;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The latest netmap, serialized once so that the same bytes can be streamed to every node. Thread-safe. */
public final class NetmapUpdate {
    /**
     * The netmap version that a subscribed node already has.
     *
     * @param version the latest state version ever sent to the node
     * @param signer the thumbprint of the key that signed the netmap of that version, or null if the node needs a full
     *     netmap
     */
    public record WatchPosition(
            StateVersion version, @Nullable String signer) {
        public static final WatchPosition NONE = new WatchPosition(StateVersion.NONE, null);
    }

    /**
     * A serialized netmap update. {@code position} is the node's version after receiving it. Do not modify the bytes.
     */
    @SuppressWarnings("ArrayRecordComponent")
    record EncodedUpdate(byte[] bytes, WatchPosition position) {}

    /** A stream message that contains a full netmap and the deltas that follow it. */
    private record FullNetmapMessage(String netmap, List<String> deltas) {}

    private final PublishedNetmap published;
    private volatile @Nullable EncodedUpdate full;

    public NetmapUpdate(PublishedNetmap published) {
        this.published = published;
    }

    public PublishedNetmap published() {
        return published;
    }

    /** Returns whether two updates have the same recipients. An update is either for all nodes or for one spoke. */
    boolean hasSameReceiver(NetmapUpdate other) {
        return Objects.equals(receiver(), other.receiver());
    }

    private @Nullable NodeId receiver() {
        Netmap.SpokeConfig spoke = published.netmap().spoke();
        return spoke == null ? null : spoke.receiver();
    }

    /**
     * Encodes the netmap update that a node needs. This is a delta if the missed changes are available, and otherwise the
     * full netmap. Returns null if the node is up to date or ahead of this manager.
     */
    @Nullable EncodedUpdate encodeAfter(WatchPosition position) {
        StateVersion latest = published.stateVersion();
        boolean sameSigner = published.signer().id().equals(position.signer());
        if (latest.isBefore(position.version()) || (sameSigner && latest.equals(position.version()))) {
            return null;
        }
        PublishedNetmap.PublishedDelta missed = sameSigner ? published.deltaSince(position.version()) : null;
        return missed == null
                ? encodeFull()
                : new EncodedUpdate(missed.line(), new WatchPosition(latest, position.signer()));
    }

    private EncodedUpdate encodeFull() {
        EncodedUpdate line = full;
        if (line == null) {
            synchronized (this) {
                line = full;
                if (line == null) {
                    SignedNetmap signed = published.signed();
                    String json =
                            Json.mapper().writeValueAsString(new FullNetmapMessage(signed.base(), signed.deltas()));
                    WatchPosition position = new WatchPosition(
                            published.stateVersion(), published.signer().id());
                    line = new EncodedUpdate((json + "\n").getBytes(StandardCharsets.UTF_8), position);
                    full = line;
                }
            }
        }
        return line;
    }
}
