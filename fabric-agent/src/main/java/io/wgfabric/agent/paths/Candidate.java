package io.wgfabric.agent.paths;

import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.core.netmap.Netmap.Member;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint at which a node may be reached (RFC 8445 section 5.1.1).
 *
 * @param spare the endpoint of its spare plane; null if a NAT's port for it is not known
 */
public record Candidate(Endpoint main, @Nullable Endpoint spare) {
    /** The largest number of candidates; with more, the last ones would be tried too late to matter. */
    private static final int MAX = 4;

    /** The first byte of 2000::/3, all that is handed out of global unicast addresses (RFC 4291 section 2.4). */
    private static final int GLOBAL_FIRST = 0x20;

    private static final int GLOBAL_MASK = 0xe0;

    private static Candidate host(Member other, Address address) {
        return new Candidate(
                new Endpoint(address, other.endpoints().port(InterfaceSlot.MAIN)),
                new Endpoint(address, other.endpoints().port(InterfaceSlot.SPARE)));
    }

    /** Whether nobody outside can open a session with a node, as far as is known. */
    static boolean isBehindNat(Member member) {
        return member.endpoints().reflexive() != null
                || member.endpoints().addresses().isEmpty();
    }

    /** Whether both come out of one NAT: then they are likely neighbours. */
    static boolean shareNat(Member one, Member other) {
        NodeEndpoints.ReflexiveCandidate mine = one.endpoints().reflexive();
        NodeEndpoints.ReflexiveCandidate theirs = other.endpoints().reflexive();
        return mine != null
                && theirs != null
                && mine.endpoint().address().equals(theirs.endpoint().address());
    }

    /** Whether a handshake can get through: not if a new destination makes both NATs take a new port. */
    static boolean mayMeet(Member one, Member other) {
        NodeEndpoints.ReflexiveCandidate mine = one.endpoints().reflexive();
        NodeEndpoints.ReflexiveCandidate theirs = other.endpoints().reflexive();
        return mine == null || theirs == null || mine.independent() || theirs.independent();
    }

    /**
     * Returns the candidates at which this node may reach the other one, in the order of RFC 8445's priorities: its own
     * addresses before those that a NAT gives it. Private addresses behind different NATs are left out, since here they
     * belong to some other machine.
     *
     * @param inside whether an address is one of the fabric's own, at which no tunnel ends: its packets would go into
     *     it again
     */
    static List<Candidate> of(Member self, Member other, Predicate<Address> inside) {
        List<Candidate> found = new ArrayList<>();
        boolean apart = isBehindNat(self) && isBehindNat(other) && !shareNat(self, other);
        for (Address address : other.endpoints().addresses()) {
            if (isOfAnotherHost(address, inside)
                    && isUsable(self, address)
                    && (!apart || (isGlobalV6(address) && hasGlobalV6(self)))) {
                found.add(host(other, address));
            }
        }
        NodeEndpoints.ReflexiveCandidate reflexive = other.endpoints().reflexive();
        if (reflexive != null && isOfAnotherHost(reflexive.endpoint().address(), inside) && mayMeet(self, other)) {
            found.add(new Candidate(reflexive.endpoint(), null));
        }
        return found.stream().limit(MAX).toList();
    }

    /**
     * Whether an address can be another host's. A node reports its own addresses, and could name this very host, or a
     * group of others.
     */
    private static boolean isOfAnotherHost(Address address, Predicate<Address> inside) {
        InetAddress host = address.toInetAddress();
        return !host.isLoopbackAddress()
                && !host.isAnyLocalAddress()
                && !host.isMulticastAddress()
                && !inside.test(address);
    }

    /** Whether this node has an address of the family. A node that does not know its own addresses may use any. */
    private static boolean isUsable(Member self, Address address) {
        List<Address> own = self.endpoints().addresses();
        return own.isEmpty() || own.stream().anyMatch(each -> each.isV4() == address.isV4());
    }

    private static boolean hasGlobalV6(Member member) {
        return member.endpoints().addresses().stream().anyMatch(Candidate::isGlobalV6);
    }

    private static boolean isGlobalV6(Address address) {
        return !address.isV4() && (address.toInetAddress().getAddress()[0] & GLOBAL_MASK) == GLOBAL_FIRST;
    }

    public @Nullable Endpoint on(InterfaceSlot plane) {
        return plane == InterfaceSlot.MAIN ? main : spare;
    }
}
