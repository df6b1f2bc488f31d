package io.wgfabric.jgroups.internal.transport;

import io.wgfabric.jgroups.internal.membership.MemberId;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * What each end of a connection states about itself after the TLS handshake.
 *
 * @param jgroupsVersion the sender's JGroups version, which determines the encoding of its messages
 * @param group see {@link TransportConfig#group}
 * @param incarnation a random number that changes whenever the sender restarts
 * @param generation the number of the sender's generation when it connected
 * @param address see {@link MemberNetwork#advertisedAddress}
 */
record Handshake(
        short jgroupsVersion,
        String group,
        MemberId member,
        long incarnation,
        long generation,
        @Nullable InetSocketAddress address) {
    private static final byte FORMAT_VERSION = 2;

    Handshake withGeneration(long number) {
        return new Handshake(jgroupsVersion, group, member, incarnation, number, address);
    }

    void writeTo(DataOutput out) throws IOException {
        out.writeByte(FORMAT_VERSION);
        out.writeShort(jgroupsVersion);
        out.writeUTF(group);
        out.writeUTF(member.raftId());
        out.writeLong(incarnation);
        out.writeLong(generation);
        out.writeBoolean(address != null);
        if (address != null) {
            writeAddress(address, out);
        }
    }

    static Handshake readFrom(DataInput in) throws IOException {
        byte format = in.readByte();
        if (format != FORMAT_VERSION) {
            throw new IOException("unsupported replication protocol " + format + "; expected " + FORMAT_VERSION);
        }
        return new Handshake(
                in.readShort(),
                in.readUTF(),
                MemberId.parse(in.readUTF()),
                in.readLong(),
                in.readLong(),
                in.readBoolean() ? readAddress(in) : null);
    }

    static void writeAddress(InetSocketAddress address, DataOutput out) throws IOException {
        out.writeUTF(address.getHostString());
        out.writeShort(address.getPort());
    }

    static InetSocketAddress readAddress(DataInput in) throws IOException {
        return InetSocketAddress.createUnresolved(in.readUTF(), in.readUnsignedShort());
    }
}
