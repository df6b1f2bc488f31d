package io.wgfabric.protocol.internal.node;

import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest.PeerPair;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Stores the node's WireGuard private keys and pre-shared keys, in Base64. Each file must have only one writer. */
public final class WireGuardKeyStore {
    private record StoredKeys(
            String main,
            String spare,
            @Nullable String nextMain,
            @Nullable String nextSpare) {
        @Override
        public String toString() {
            return "StoredKeys";
        }
    }

    private record StoredPresharedKey(PeerPair pair, String key) {
        @Override
        public String toString() {
            return "StoredPairKey[" + pair + "]";
        }
    }

    private final NodeDataDirectory directory;

    WireGuardKeyStore(NodeDataDirectory directory) {
        this.directory = directory;
    }

    public WireGuardKeys keys() throws IOException {
        StoredKeys stored = directory.read(NodeDataFileName.WIREGUARD_KEYS, StoredKeys.class);
        try {
            return new WireGuardKeys(
                    decode(stored.main()),
                    decode(stored.spare()),
                    stored.nextMain() == null ? null : decode(stored.nextMain()),
                    stored.nextSpare() == null ? null : decode(stored.nextSpare()));
        } catch (IllegalArgumentException e) {
            throw directory.corruptFile(NodeDataFileName.WIREGUARD_KEYS, e);
        }
    }

    public void saveKeys(WireGuardKeys keys) throws IOException {
        String nextMain = keys.nextMain() == null ? null : encode(keys.nextMain());
        String nextSpare = keys.nextSpare() == null ? null : encode(keys.nextSpare());
        var stored = new StoredKeys(encode(keys.main()), encode(keys.spare()), nextMain, nextSpare);
        directory.write(NodeDataFileName.WIREGUARD_KEYS, stored);
    }

    public Map<PeerPair, PresharedKey> presharedKeys() throws IOException {
        if (!directory.exists(NodeDataFileName.PRESHARED_KEYS)) {
            return Map.of();
        }
        Map<PeerPair, PresharedKey> keys = new HashMap<>();
        try {
            for (StoredPresharedKey stored :
                    directory.read(NodeDataFileName.PRESHARED_KEYS, StoredPresharedKey[].class)) {
                keys.put(stored.pair(), PresharedKey.of(Base64.getDecoder().decode(stored.key())));
            }
        } catch (IllegalArgumentException e) {
            throw directory.corruptFile(NodeDataFileName.PRESHARED_KEYS, e);
        }
        return Map.copyOf(keys);
    }

    public void savePresharedKeys(Map<PeerPair, PresharedKey> keys) throws IOException {
        StoredPresharedKey[] stored = keys.entrySet().stream()
                .map(entry -> new StoredPresharedKey(
                        entry.getKey(),
                        Base64.getEncoder().encodeToString(entry.getValue().secretBytes())))
                .toArray(StoredPresharedKey[]::new);
        directory.write(NodeDataFileName.PRESHARED_KEYS, stored);
    }

    private static String encode(PrivateKey key) {
        return Base64.getEncoder().encodeToString(key.secretBytes());
    }

    private static PrivateKey decode(String text) {
        return PrivateKey.of(Base64.getDecoder().decode(text));
    }
}
