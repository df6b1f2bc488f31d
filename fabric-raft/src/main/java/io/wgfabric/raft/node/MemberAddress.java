package io.wgfabric.raft.node;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.Constructable;
import org.jgroups.PhysicalAddress;
import org.jgroups.conf.ClassConfigurator;

/**
 * A JGroups physical address that holds a member ID instead of an IP address.
 * {@link io.wgfabric.raft.net.RaftConnectionManager} tracks the real address, so JGroups is unaffected when it
 * changes.
 */
public final class MemberAddress implements PhysicalAddress, Constructable<MemberAddress> {
    /** The JGroups magic number of this class, from the range reserved for applications. */
    private static final short MAGIC = 7352;

    static {
        ClassConfigurator.add(MAGIC, MemberAddress.class);
    }

    private String member;

    /** Creates an empty address for JGroups to deserialize into. */
    public MemberAddress() {
        this("");
    }

    MemberAddress(String member) {
        this.member = member;
    }

    String member() {
        return member;
    }

    @Override
    public Supplier<? extends MemberAddress> create() {
        return MemberAddress::new;
    }

    @Override
    public String printIpAddress() {
        return member;
    }

    /** Returns the loopback address as a placeholder. Never connect to it. */
    @Override
    public InetAddress getIpAddress() {
        return InetAddress.getLoopbackAddress();
    }

    @Override
    public int getPort() {
        return 0;
    }

    @Override
    public int serializedSize() {
        return 2 + member.length(); // IDs are ASCII
    }

    @Override
    public void writeTo(DataOutput out) throws IOException {
        out.writeUTF(member);
    }

    @Override
    public void readFrom(DataInput in) throws IOException {
        member = in.readUTF();
    }

    @Override
    public int compareTo(Address other) {
        return toString().compareTo(other.toString());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MemberAddress address && address.member.equals(member);
    }

    @Override
    public int hashCode() {
        return member.hashCode();
    }

    @Override
    public String toString() {
        return member;
    }
}
