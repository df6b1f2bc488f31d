package io.wgfabric.jgroups.internal.transport;

import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.transport.MemberConnection.Frame;
import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.Version;
import org.jgroups.protocols.NoBundler;
import org.jgroups.protocols.TP;
import org.jspecify.annotations.Nullable;

/**
 * A JGroups transport whose connections belong to members instead of IP addresses. A message is sent only over the
 * connection on which its recipient has authenticated, and is accepted only over that of its sender. JGroups' own TCP
 * transport makes neither check, and lets one unreachable member block the threads that serve the others.
 *
 * <p>Delivery is best effort: a message to a member that is not connected is dropped. Messages are passed up on the
 * thread that reads their connection, and on the sender's thread if they are addressed to this member. Thread-safe.
 */
public final class MemberTransport extends TP {
    private final MemberAuthenticator authenticator;
    private final ConnectionManager connections;

    /** @param onConnectionChange runs when a member has connected or disconnected, and must not block
     */
    public MemberTransport(
            TransportConfig config, MemberId self, ConnectionPolicy policy, Runnable onConnectionChange) {
        var local = new Handshake(
                Version.version,
                config.group(),
                self,
                new SecureRandom().nextLong(),
                policy.generation(),
                config.network().advertisedAddress());
        authenticator = new MemberAuthenticator(config, local, policy);
        connections = new ConnectionManager(config.network(), local, authenticator, this::deliver, onConnectionChange);
        // Each connection batches its own frames, and no protocol above needs JGroups' threads or timers.
        bundler = new NoBundler();
        message_processing_policy = "all-direct";
        time_service_interval = 0;
        logical_addr_cache_reaper_interval = 0;
        bind_addr = InetAddress.getLoopbackAddress();
        stats = false;
    }

    /** Returns the other members that are connected now. */
    public List<MemberId> connectedMembers() {
        return connections.connections().stream().map(MemberConnection::member).toList();
    }

    /** Returns the connected member that has this address, or null if there is none. */
    public @Nullable MemberId connectedMember(@Nullable Address address) {
        for (MemberConnection connection : connections.connections()) {
            if (connection.member().address().equals(address)) {
                return connection.member();
            }
        }
        return null;
    }

    /** Counts a message that its sender was not allowed to send, and logs it unless it has recently been logged. */
    public void reject(MemberId sender, String reason) {
        authenticator.reject(sender.name(), reason);
    }

    /** Returns the number of connections and messages that have been rejected. */
    public long rejectionCount() {
        return authenticator.rejectionCount();
    }

    @Override
    protected void handleConnect() throws IOException {
        connections.start();
    }

    @Override
    public void stop() {
        connections.close();
        super.stop();
    }

    /** Sends a message to a connected member, or to all of them if the destination is null. */
    @Override
    public void doSend(byte[] buffer, int offset, int length, @Nullable Address destination) {
        var frame = new Frame(Frame.MESSAGE, Arrays.copyOfRange(buffer, offset, offset + length));
        for (MemberConnection connection : connections.connections()) {
            if (destination == null || destination.equals(connection.member().address())) {
                connection.send(frame);
            }
        }
    }

    private void deliver(MemberId sender, byte[] bytes) {
        Message message;
        try {
            message = MessageDecoder.decode(bytes);
        } catch (IOException | ClassNotFoundException | RuntimeException e) {
            reject(sender, "it sent a malformed message");
            return;
        }
        if (!sender.address().equals(message.getSrc())) {
            reject(sender, "it sent a message in the name of another member");
        } else if (!unicastDestMismatch(message.getDest())) {
            // Equal addresses can carry different Raft IDs, so the address from the wire is not used.
            up_prot.up(message.setSrc(sender.address()));
        }
    }

    @Override
    public boolean supportsMulticasting() {
        return false;
    }

    /** Returns null: members are addressed by identity only. */
    @Override
    protected @Nullable PhysicalAddress getPhysicalAddress() {
        return null;
    }

    @Override
    public void sendUnicast(PhysicalAddress destination, byte[] data, int offset, int length) {
        doSend(data, offset, length, destination);
    }
}
