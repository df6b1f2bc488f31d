package io.wgfabric.raft.net;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;

/**
 * The first frame that each end of a connection sends to identify itself. It is encoded as a version (1 byte), strings
 * as in {@link DataOutputStream#writeUTF}, and big-endian numbers.
 *
 * @param group the cluster name and epoch; members of different groups do not communicate
 * @param member the sender's ID
 * @param incarnation a random number that changes whenever the sender restarts
 * @param bootstrapId the random ID of the cluster bootstrap that the sender's data comes from; 0 if none or unknown
 * @param host the IP address on which the sender listens
 * @param port the TCP port on which the sender listens
 */
public record RaftMemberHandshake(
        String group, String member, long incarnation, long bootstrapId, String host, int port) {
    private static final int VERSION = 1;

    RaftMemberHandshake withBootstrapId(long id) {
        return new RaftMemberHandshake(group, member, incarnation, id, host, port);
    }

    boolean listensOn(InetSocketAddress address) {
        return address.getPort() == port
                && address.getAddress().getHostAddress().equals(host);
    }

    byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            out.writeUTF(group);
            out.writeUTF(member);
            out.writeLong(incarnation);
            out.writeLong(bootstrapId);
            out.writeUTF(host);
            out.writeInt(port);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen with an in-memory stream
        }
        return bytes.toByteArray();
    }

    static RaftMemberHandshake decode(byte[] bytes) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            int version = in.readUnsignedByte();
            if (version != VERSION) {
                throw new IOException("unsupported manager protocol version " + version + "; expected " + VERSION);
            }
            return new RaftMemberHandshake(
                    in.readUTF(), in.readUTF(), in.readLong(), in.readLong(), in.readUTF(), in.readInt());
        }
    }
}
