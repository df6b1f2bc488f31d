package io.wgfabric.core.internal.state;

import io.wgfabric.api.net.Address;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The set of unallocated IP addresses. It is stored as maximal ranges (first address to last) within each pool. A new
 * pool of any size is one range, and allocating from the middle of a range splits it, so the next free address is found
 * in O(log n). Equal sets have equal representations. Immutable.
 */
public record FreeAddressRanges(TreePMap<Address, Address> ranges) {

    static FreeAddressRanges empty() {
        return new FreeAddressRanges(TreePMap.empty());
    }

    /** Adds all addresses of a pool, which must not overlap another pool. */
    FreeAddressRanges withPool(AddressAllocator.AddressPool pool) {
        return new FreeAddressRanges(ranges.plus(pool.first(), pool.last()));
    }

    public boolean contains(Address address) {
        return rangeOf(address) != null;
    }

    private Map.@Nullable Entry<Address, Address> rangeOf(Address address) {
        Map.Entry<Address, Address> range = ranges.floorEntry(address);
        return range == null || range.getValue().compareTo(address) < 0 ? null : range;
    }

    @Nullable Address firstOf(AddressAllocator.AddressPool pool) {
        Address first = ranges.ceilingKey(pool.first());
        return first == null || first.compareTo(pool.last()) > 0 ? null : first;
    }

    /** Returns the free addresses minus the given one. Returns this instance if the address is not free. */
    FreeAddressRanges minus(Address address) {
        Map.Entry<Address, Address> range = rangeOf(address);
        if (range == null) {
            return this;
        }
        TreePMap<Address, Address> remaining = ranges.minus(range.getKey());
        if (range.getKey().compareTo(address) < 0) {
            remaining = remaining.plus(range.getKey(), address.previous());
        }
        if (address.compareTo(range.getValue()) < 0) {
            remaining = remaining.plus(address.next(), range.getValue());
        }
        return new FreeAddressRanges(remaining);
    }

    /**
     * Returns a copy with one more free IP address. The address must not be free yet. Adjacent ranges of the same pool
     * are merged.
     */
    FreeAddressRanges plus(Address address, AddressAllocator.AddressPool pool) {
        TreePMap<Address, Address> merged = ranges;
        Address first = address;
        Address last = address;
        Map.Entry<Address, Address> before = ranges.lowerEntry(address);
        if (before != null
                && pool.contains(before.getKey())
                && before.getValue().next().equals(address)) {
            first = before.getKey();
        }
        Map.Entry<Address, Address> after = ranges.higherEntry(address);
        if (after != null && pool.contains(after.getKey()) && address.next().equals(after.getKey())) {
            last = after.getValue();
            merged = merged.minus(after.getKey());
        }
        return new FreeAddressRanges(merged.plus(first, last));
    }
}
