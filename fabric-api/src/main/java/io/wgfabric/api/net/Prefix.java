package io.wgfabric.api.net;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * An IP network in CIDR notation (RFC 4632 section 3.1), with all host bits zero.
 *
 * <p>Immutable. Ordered by address, then by length.
 */
public record Prefix(Address address, int length) implements Comparable<Prefix> {
    private static final String INVALID_FORMAT =
            "invalid prefix: expected CIDR notation such as 10.0.0.0/16 or fd00::/64";

    public Prefix {
        if (length < 0 || length > address.bits()) {
            throw new IllegalArgumentException("invalid prefix length " + length + " for address " + address);
        }
        if (!address.masked(length).equals(address)) {
            throw new IllegalArgumentException("invalid prefix " + address + "/" + length + ": host bits must be zero");
        }
    }

    /**
     * Returns the prefix of the given length that contains the address, clearing any host bits.
     *
     * @throws IllegalArgumentException if the length is out of range for the address family
     */
    public static Prefix of(Address address, int length) {
        if (length < 0 || length > address.bits()) {
            throw new IllegalArgumentException("invalid prefix length " + length + " for address " + address);
        }
        return new Prefix(address.masked(length), length);
    }

    /**
     * Parses a prefix in {@code ADDRESS/LENGTH} form.
     *
     * @throws IllegalArgumentException if the text is malformed or has host bits set
     */
    public static Prefix parse(String text) {
        int slash = text.indexOf('/');
        if (slash < 0 || text.length() - slash > 4) {
            throw new IllegalArgumentException(INVALID_FORMAT);
        }
        int length;
        try {
            length = Integer.parseInt(text.substring(slash + 1));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(INVALID_FORMAT, e);
        }
        return new Prefix(Address.parse(text.substring(0, slash)), length);
    }

    public boolean isV4() {
        return address.isV4();
    }

    public boolean contains(Address other) {
        return other.isV4() == isV4() && other.masked(length).equals(address);
    }

    /** Returns whether the other prefix lies entirely within this one. */
    public boolean contains(Prefix other) {
        return length <= other.length && contains(other.address);
    }

    /** Returns the given prefixes without the nested ones. The result is sorted and has no duplicates. */
    public static List<Prefix> outermost(Collection<Prefix> prefixes) {
        List<Prefix> outermost = new ArrayList<>();
        for (Prefix prefix : new TreeSet<>(prefixes)) {
            // In sorted order, a prefix is directly followed by all prefixes that it contains.
            if (outermost.isEmpty() || !outermost.get(outermost.size() - 1).contains(prefix)) {
                outermost.add(prefix);
            }
        }
        return outermost;
    }

    /** Returns the addresses that are in both collections, as the {@link #outermost} prefixes. */
    public static List<Prefix> intersection(Collection<Prefix> first, Collection<Prefix> second) {
        return outermost(first.stream()
                .flatMap(left ->
                        second.stream().filter(left::overlaps).map(right -> left.contains(right) ? right : left))
                .toList());
    }

    public boolean overlaps(Prefix other) {
        return contains(other.address) || other.contains(address);
    }

    /** Returns the fewest prefixes that cover this one without the given ranges, sorted. */
    public List<Prefix> minus(Collection<Prefix> ranges) {
        List<Prefix> overlapping = ranges.stream().filter(this::overlaps).toList();
        if (overlapping.isEmpty()) {
            return List.of(this);
        }
        return overlapping.stream().anyMatch(range -> range.contains(this))
                ? List.of()
                : Stream.of(address, at(size().shiftRight(1)))
                        .flatMap(half -> new Prefix(half, length + 1).minus(overlapping).stream())
                        .toList();
    }

    public BigInteger size() {
        return BigInteger.ONE.shiftLeft(address.bits() - length);
    }

    /**
     * Returns the address at the given zero-based index.
     *
     * @throws IllegalArgumentException if the index is out of range
     */
    public Address at(BigInteger index) {
        if (index.signum() < 0 || index.compareTo(size()) >= 0) {
            throw new IllegalArgumentException("address index " + index + " is out of range for " + this);
        }
        return Address.of(address.value().add(index), address.bits() / 8);
    }

    /** Returns the address at the given zero-based index, like {@link #at(BigInteger)}. */
    public Address at(long index) {
        return at(BigInteger.valueOf(index));
    }

    /**
     * Returns the zero-based index of an address in this prefix.
     *
     * @throws IllegalArgumentException if this prefix does not contain the address
     */
    public BigInteger indexOf(Address member) {
        if (!contains(member)) {
            throw new IllegalArgumentException("address " + member + " is outside prefix " + this);
        }
        return member.value().subtract(address.value());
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
