package io.wgfabric.api;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/** A range of addresses in CIDR form (RFC 4632 section 3.1), host bits zero. Immutable. */
public record Prefix(Address address, int length) implements Comparable<Prefix> {
    private static final String FORM = "a prefix is written as 10.0.0.0/16 or fd00::/64";

    public Prefix {
        if (length < 0 || length > address.bits()) {
            throw new IllegalArgumentException("a prefix of " + address + " cannot have " + length + " bits");
        }
        if (!address.masked(length).equals(address)) {
            throw new IllegalArgumentException(address + "/" + length + " has host bits set");
        }
    }

    /** Returns the prefix of this length that contains the address; host bits are cleared. */
    public static Prefix of(Address address, int length) {
        if (length < 0 || length > address.bits()) {
            throw new IllegalArgumentException("a prefix of " + address + " cannot have " + length + " bits");
        }
        return new Prefix(address.masked(length), length);
    }

    /** @throws IllegalArgumentException if it is not {@code ADDRESS/LENGTH}, or has host bits set */
    public static Prefix parse(String text) {
        int slash = text.indexOf('/');
        if (slash < 0 || text.length() - slash > 4) {
            throw new IllegalArgumentException(FORM);
        }
        int length;
        try {
            length = Integer.parseInt(text.substring(slash + 1));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(FORM, e);
        }
        return new Prefix(Address.parse(text.substring(0, slash)), length);
    }

    public boolean isV4() {
        return address.isV4();
    }

    public boolean contains(Address other) {
        return other.isV4() == isV4() && other.masked(length).equals(address);
    }

    /** Whether another prefix lies completely in this one. */
    public boolean contains(Prefix other) {
        return length <= other.length && contains(other.address);
    }

    /** Returns the prefixes that lie in no other one of them, in their order. */
    public static List<Prefix> outermost(Collection<Prefix> prefixes) {
        List<Prefix> outermost = new ArrayList<>();
        for (Prefix prefix : new TreeSet<>(prefixes)) {
            // In this order a network is followed by all networks that lie in it.
            if (outermost.isEmpty() || !outermost.get(outermost.size() - 1).contains(prefix)) {
                outermost.add(prefix);
            }
        }
        return outermost;
    }

    public boolean overlaps(Prefix other) {
        return contains(other.address) || other.contains(address);
    }

    /** Returns the number of addresses that it holds. */
    public BigInteger size() {
        return BigInteger.ONE.shiftLeft(address.bits() - length);
    }

    /** Returns the n-th address of it, from zero. */
    public Address at(BigInteger n) {
        if (n.signum() < 0 || n.compareTo(size()) >= 0) {
            throw new IllegalArgumentException(this + " has no address number " + n);
        }
        return Address.of(address.value().add(n), address.bits() / 8);
    }

    /** Returns the n-th address of it, from zero. */
    public Address at(long n) {
        return at(BigInteger.valueOf(n));
    }

    /** Returns the position of the address in this prefix, from zero. */
    public BigInteger indexOf(Address inside) {
        if (!contains(inside)) {
            throw new IllegalArgumentException(inside + " is not in " + this);
        }
        return inside.value().subtract(address.value());
    }

    @Override
    public int compareTo(Prefix other) {
        int byAddress = address.compareTo(other.address);
        return byAddress != 0 ? byAddress : Integer.compare(length, other.length);
    }

    @Override
    public String toString() {
        return address + "/" + length;
    }
}
