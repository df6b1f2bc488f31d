package io.wgfabric.core.internal.mesh;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.PresharedKeyState;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.crypto.PresharedKeyDerivation;
import io.wgfabric.core.internal.crypto.PresharedKeyDerivation.PeerKey;
import io.wgfabric.core.internal.mesh.MeshCommands.SetPresharedKeys;
import io.wgfabric.core.internal.replica.Call;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.netmap.NodeVisibility;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest.PeerPair;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse.IssuedKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Enables and disables WireGuard pre-shared keys (PSKs), and issues them to nodes. Thread-safe. */
public final class PresharedKeyIssuer {
    private final FabricStateReplica fabric;
    private final Function<FabricStateView, Bytes> sealingKey;

    public PresharedKeyIssuer(FabricStateReplica fabric, Function<FabricStateView, Bytes> sealingKey) {
        this.fabric = fabric;
        this.sealingKey = sealingKey;
    }

    /** Enables or disables PSKs. A retry with the same request ID does not generate another secret. */
    public PresharedKeyState set(Call call, boolean enabled) {
        return resultOf(call.submitOnce(view -> command(view, enabled)), enabled);
    }

    private static PresharedKeyState resultOf(CommandOutcome.Accepted outcome, boolean enabled) {
        for (Event event : outcome.events()) {
            if (event instanceof Event.PresharedKeysSet set && set.keys().enabled() == enabled) {
                return set.keys();
            }
        }
        throw Call.requestIdReused();
    }

    private static PresharedKeyState keys(FabricStateView view) {
        return view.cluster().map(Cluster::presharedKeys).orElse(PresharedKeyState.INITIAL);
    }

    private SetPresharedKeys command(FabricStateView view, boolean enabled) {
        int latest = keys(view).generation();
        if (!enabled) {
            return new SetPresharedKeys(latest, 0, null);
        }
        byte[] secret = SecretCipher.generateKey();
        byte[] sealingKeyBytes = sealingKey.apply(view).toArray();
        try {
            Bytes sealed = new SecretCipher(sealingKeyBytes).seal(PresharedKeyHandler.secretName(latest + 1), secret);
            return new SetPresharedKeys(latest + 1, view.sealingKeyState().generation(), sealed);
        } finally {
            Arrays.fill(secret, (byte) 0);
            Arrays.fill(sealingKeyBytes, (byte) 0);
        }
    }

    /**
     * Issues the pre-shared keys that a node requests for its tunnels. Only tunnels to nodes in its netmap get a
     * key. Pairs whose peer or generation this manager does not know yet are omitted.
     *
     * @throws CryptoException if this manager cannot currently unseal the cluster's secrets
     */
    public PresharedKeyResponse issue(NodeId self, PresharedKeyRequest request) {
        FabricStateView view = fabric.view();
        ClusterId cluster = view.cluster()
                .map(Cluster::id)
                .orElseThrow(() -> new CryptoException("cluster is not bootstrapped yet"));
        Map<Integer, byte[]> secrets = unsealSecrets(view, request);
        List<IssuedKey> issued = new ArrayList<>();
        NodeVisibility visibility = NodeVisibility.of(view, null);
        for (PeerPair pair : request.pairs()) {
            byte[] secret = secrets.get(pair.generation());
            boolean visible = view.node(pair.peer())
                    .filter(Node::isActive)
                    .flatMap(peer -> view.node(self).filter(node -> visibility.sees(view, node, peer)))
                    .isPresent();
            if (secret != null && visible && !pair.peer().equals(self)) {
                PeerKey own = new PeerKey(self, pair.ownKey());
                byte[] key =
                        PresharedKeyDerivation.derive(secret, cluster, own, new PeerKey(pair.peer(), pair.peerKey()));
                issued.add(new IssuedKey(pair, Bytes.of(key)));
                Arrays.fill(key, (byte) 0);
            }
        }
        secrets.values().forEach(secret -> Arrays.fill(secret, (byte) 0));
        return new PresharedKeyResponse(issued);
    }

    private Map<Integer, byte[]> unsealSecrets(FabricStateView view, PresharedKeyRequest request) {
        Map<Integer, byte[]> secrets = new TreeMap<>();
        byte[] sealingKeyBytes = sealingKey.apply(view).toArray();
        try {
            SecretCipher sealer = new SecretCipher(sealingKeyBytes);
            for (PeerPair pair : request.pairs()) {
                String name = PresharedKeyHandler.secretName(pair.generation());
                view.sealedSecret(name)
                        .ifPresent(ciphertext -> secrets.computeIfAbsent(
                                pair.generation(), generation -> sealer.unseal(name, ciphertext)));
            }
            return secrets;
        } finally {
            Arrays.fill(sealingKeyBytes, (byte) 0);
        }
    }
}
