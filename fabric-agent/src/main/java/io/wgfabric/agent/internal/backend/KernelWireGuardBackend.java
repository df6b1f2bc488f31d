package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.SecretBuffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The backend for kernel WireGuard, configured with {@code wg} from wireguard-tools 1.0 or newer. */
final class KernelWireGuardBackend extends AbstractWireGuardBackend {
    private static final String STDIN = "/dev/stdin";
    private static final Path VERSION_FILE = Path.of("/sys/module/wireguard/version");

    private final ProcessRunner runner;
    private final Iproute2Client iproute;

    KernelWireGuardBackend(InterfaceNames names, Set<PublicKey> ownKeys, ProcessRunner runner, Iproute2Client iproute) {
        super(names, runner, iproute, ownKeys);
        this.runner = runner;
        this.iproute = iproute;
    }

    @Override
    WireGuardState readState(String name, @Nullable Set<PublicKey> peerFilter) {
        return parse(name, runner.run("wg", "show", name, "dump"), peerFilter);
    }

    @Override
    @Nullable WireGuardState findState(String name, @Nullable Set<PublicKey> peerFilter) {
        ProcessRunner.Result result = runner.run("wg", "show", name, "dump");
        return result.stderr().contains("No such device") ? null : parse(name, result, peerFilter);
    }

    private static WireGuardState parse(String name, ProcessRunner.Result dump, @Nullable Set<PublicKey> peerFilter) {
        Iproute2Client.checkSuccess(dump, "interface " + name + " is not a WireGuard interface");
        return WgToolCodec.parse(dump.stdout(), peerFilter);
    }

    @Override
    void create(String name) {
        Iproute2Client.checkSuccess(iproute.addWireGuard(name), "cannot create interface " + name);
    }

    @Override
    void delete(String name) {
        iproute.delete(name);
    }

    @Override
    void cleanUp(String name) {
        // The kernel backend has nothing to clean up.
    }

    @Override
    void awaitUp(String name) {
        // The kernel applies the change before the command returns.
    }

    @Override
    boolean bind(String name, int port) {
        ProcessRunner.Result result = runner.run("wg", "set", name, "listen-port", Integer.toString(port));
        if (!result.isSuccess() && result.stderr().contains("Address already in use")) {
            return false;
        }
        Iproute2Client.checkSuccess(result, "interface " + name + " cannot listen on UDP port " + port);
        return true;
    }

    @Override
    void reset(String name, WireGuardChange.SetPrivateKey change) {
        byte[] config = WgToolCodec.encodeReset(change);
        runAndWipe(List.of("wg", "setconf", name, STDIN), config, "cannot set the private key of " + name);
    }

    private void runAndWipe(List<String> command, byte[] secretInput, String errorMessage) {
        try {
            Iproute2Client.checkSuccess(runner.run(command, secretInput), errorMessage);
        } finally {
            Arrays.fill(secretInput, (byte) 0);
        }
    }

    /** Adds peers with {@code wg addconf}. Other changes use command-line arguments, which never contain secrets. */
    @Override
    void changePeers(String name, List<WireGuardChange.PeerChange> changes) {
        PeerBatch batch = new PeerBatch(name);
        changes.forEach(batch::add);
        batch.flush();
    }

    @Override
    public String description() {
        try {
            return "kernel " + Files.readString(VERSION_FILE).strip();
        } catch (IOException e) {
            return "kernel";
        }
    }

    private final class PeerBatch {
        private final String name;
        private final SecretBuffer pendingConfig = WgToolCodec.newConfigBuffer();
        private final List<String> pendingArgs = new ArrayList<>();

        PeerBatch(String name) {
            this.name = name;
        }

        /** Applies the pending peer changes. Additions and updates are never both pending, to preserve their order. */
        void flush() {
            if (!pendingConfig.isEmpty()) {
                byte[] config = pendingConfig.drainOrThrow();
                runAndWipe(List.of("wg", "addconf", name, STDIN), config, "cannot add peers to " + name);
            }
            if (!pendingArgs.isEmpty()) {
                pendingArgs.addAll(0, List.of("wg", "set", name));
                Iproute2Client.checkSuccess(runner.run(pendingArgs, new byte[0]), "cannot update the peers of " + name);
                pendingArgs.clear();
            }
        }

        private void appendPeerArgs(PublicKey key, String... args) {
            if (!pendingConfig.isEmpty()) {
                flush();
            }
            pendingArgs.add("peer");
            pendingArgs.add(key.toString());
            pendingArgs.addAll(Arrays.asList(args));
        }

        void add(WireGuardChange.PeerChange change) {
            switch (change) {
                case WireGuardChange.AddPeer add -> addPeer(add);
                // Not every version of wg can add allowed IPs incrementally.
                case WireGuardChange.AddAllowedIps add ->
                    appendPeerArgs(add.key(), "allowed-ips", WgToolCodec.join(add.allowedIps()));
                case WireGuardChange.ReplaceAllowedIps replace ->
                    appendPeerArgs(replace.key(), "allowed-ips", WgToolCodec.join(replace.allowedIps()));
                case WireGuardChange.SetEndpoint set ->
                    appendPeerArgs(set.key(), "endpoint", set.endpoint().toString());
                case WireGuardChange.SetKeepalive set ->
                    appendPeerArgs(set.key(), "persistent-keepalive", Integer.toString(set.seconds()));
                case WireGuardChange.SetPresharedKey set -> setPresharedKey(set);
                case WireGuardChange.RemovePeer remove -> appendPeerArgs(remove.key(), "remove");
            }
        }

        private void addPeer(WireGuardChange.AddPeer change) {
            if (!pendingArgs.isEmpty()) {
                flush();
            }
            WgToolCodec.appendPeer(pendingConfig, change.peer());
        }

        /**
         * Sets a peer's PSK through the standard input of {@code wg}. A configuration file would also replace the
         * allowed IPs.
         */
        private void setPresharedKey(WireGuardChange.SetPresharedKey change) {
            flush();
            List<String> command =
                    List.of("wg", "set", name, "peer", change.key().toString(), "preshared-key", STDIN);
            runAndWipe(command, change.presharedKey().secretBase64(), "cannot set a peer's PSK on " + name);
        }
    }
}
