package io.wgfabric.core.internal.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.pcollections.TreePMap;

/** Compares the address allocator with a brute-force model over long random sequences of operations. */
class AddressAllocatorPropertyTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Duration COOLDOWN = Duration.ofMinutes(30);

    private final ReferenceAllocator model = new ReferenceAllocator();
    private final List<Address> leased = new ArrayList<>();
    private AddressAllocator allocator = AddressAllocator.empty();
    private Instant now = START;

    private static final class AddressEntry {
        @Nullable NodeId holder;

        @Nullable NodeName owner;

        @Nullable Instant until;

        @Nullable TokenId token;

        boolean isFree() {
            return holder == null && owner == null && until == null;
        }
    }

    /** A simple, slow address allocator that serves as the test oracle. */
    private static final class ReferenceAllocator {
        final List<Prefix> pools = new ArrayList<>();
        final Map<Address, AddressEntry> entries = new HashMap<>();

        AddressEntry entry(Address address) {
            return entries.computeIfAbsent(address, unused -> new AddressEntry());
        }

        static boolean isUsable(Prefix pool, BigInteger offset) {
            int hostBits = pool.address().bits() - pool.length();
            if (hostBits <= 1) {
                return true;
            }
            boolean network = offset.signum() == 0;
            boolean broadcast = pool.isV4() && offset.equals(pool.size().subtract(BigInteger.ONE));
            return !network && !broadcast;
        }

        @Nullable Address expected(boolean v4, Instant now) {
            for (Prefix pool : pools) {
                BigInteger offset = BigInteger.ZERO;
                while (pool.isV4() == v4 && offset.compareTo(pool.size()) < 0) {
                    Address candidate = pool.at(offset);
                    AddressEntry entry = entries.get(candidate);
                    if (isUsable(pool, offset) && (entry == null || entry.isFree())) {
                        return candidate;
                    }
                    offset = offset.add(BigInteger.ONE);
                }
            }
            TreeMap<AddressAllocator.HoldExpiry, Address> reusable = new TreeMap<>();
            entries.forEach((address, entry) -> {
                if (address.isV4() == v4 && entry.owner == null && entry.until != null && !entry.until.isAfter(now)) {
                    reusable.put(new AddressAllocator.HoldExpiry(entry.until, address), address);
                }
            });
            return reusable.isEmpty() ? null : reusable.firstEntry().getValue();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1, 10.0.0.0/30, 40000",
        "2, 10.0.0.0/31 10.0.0.2/31 10.0.0.4/32, 40000",
        "3, 10.0.0.4/32, 10000",
        "4, 10.0.0.0/28 10.0.0.16/28 fd00::/126, 60000",
        "5, 10.0.0.0/25 fd00::/120, 40000",
        "6, 10.0.0.0/8 fd00::/64, 10000",
        "7, 10.0.0.0/8 fd00::/64, 10000",
        "8, 192.168.0.0/24 10.0.0.0/24 fd00:1::/127 fd00:2::/128, 40000",
    })
    @Tag("slow")
    void matchesReferenceModelAndNeverAllocatesTwice(long seed, String pools, int steps) {
        Random random = new Random(seed);
        List<Prefix> pendingPools = new ArrayList<>();
        for (String pool : pools.split(" ", -1)) {
            pendingPools.add(Prefix.parse(pool));
        }
        for (int i = 0; i < steps; i++) {
            String context = "seed " + seed + ", step " + i;
            now = now.plusSeconds(random.nextInt(120));
            if (!pendingPools.isEmpty() && (i == 0 || random.nextInt(200) == 0)) {
                Prefix pool = pendingPools.remove(0);
                model.pools.add(pool);
                allocator = allocator.withPool(pool);
            }
            // Alternate between allocating and releasing phases so that pools fill up and drain.
            boolean filling = (i / 1_000) % 2 == 0;
            switch (random.nextInt(10)) {
                case 0, 1, 2 -> {
                    if (filling || random.nextInt(3) == 0) {
                        allocate(random, context);
                    }
                }
                case 3, 4 -> {
                    if (!leased.isEmpty() && (!filling || random.nextInt(2) == 0)) {
                        Address released = leased.remove(random.nextInt(leased.size()));
                        AddressEntry entry = model.entry(released);
                        entry.holder = null;
                        entry.until = now.plus(COOLDOWN);
                        entry.token = null;
                        allocator = allocator.release(released, now.plus(COOLDOWN));
                    }
                }
                case 5 -> reserve(random);
                case 6 -> unreserve(random);
                case 7 -> hold(random);
                case 8 -> endHold(random);
                default -> leaseFixed(random, context);
            }
            if (i % 500 == 0 || i == steps - 1) {
                checkInvariants(context);
            }
        }
    }

    private void allocate(Random random, String context) {
        boolean v4 = random.nextInt(3) > 0;
        NodeId node = NodeId.of(random.nextLong());
        Address expected = model.expected(v4, now);
        Optional<AddressAllocator.Allocation> allocation = allocator.allocate(v4, node, now);
        assertEquals(Optional.ofNullable(expected), allocation.map(AddressAllocator.Allocation::address), context);
        if (allocation.isEmpty()) {
            return;
        }
        Address address = allocation.get().address();
        assertNull(allocator.leases().get(address), context + ": address allocated twice: " + address);
        AddressEntry entry = model.entry(address);
        entry.holder = node;
        entry.until = null;
        entry.token = null;
        leased.add(address);
        allocator = allocation.get().allocator();
    }

    /** Returns a random address near the start of a pool, where allocations are concentrated. */
    private @Nullable Address randomAddress(Random random) {
        if (model.pools.isEmpty()) {
            return null;
        }
        Prefix pool = model.pools.get(random.nextInt(model.pools.size()));
        BigInteger offset = BigInteger.valueOf(random.nextInt(300)).mod(pool.size());
        return ReferenceAllocator.isUsable(pool, offset) ? pool.at(offset) : null;
    }

    private void reserve(Random random) {
        Address address = randomAddress(random);
        NodeName name = new NodeName("n" + random.nextInt(60));
        if (address == null
                || allocator.reservedFor(name, address.isV4()) != null
                || model.entry(address).owner != null
                || model.entry(address).token != null) {
            return;
        }
        AddressEntry entry = model.entry(address);
        entry.owner = name;
        if (entry.until != null && !entry.until.isAfter(now)) {
            entry.until = null;
        }
        allocator = allocator.reserve(address, name, now);
    }

    private void unreserve(Random random) {
        Address address = randomAddress(random);
        if (address == null) {
            return;
        }
        model.entry(address).owner = null;
        allocator = allocator.unreserve(address);
    }

    private void hold(Random random) {
        Address address = randomAddress(random);
        TokenId token = TokenId.of(random.nextInt(50));
        if (address == null || allocator.checkAvailable(address, null, token, now) != null) {
            return;
        }
        AddressEntry entry = model.entry(address);
        if (entry.owner == null) {
            entry.until = now.plusSeconds(600);
            entry.token = token;
        }
        allocator = allocator.holdForToken(address, token, now.plusSeconds(600));
    }

    private void endHold(Random random) {
        Address address = randomAddress(random);
        if (address == null || model.entry(address).owner != null || model.entry(address).until == null) {
            return;
        }
        AddressEntry entry = model.entry(address);
        TokenId token = entry.token;
        entry.until = null;
        entry.token = null;
        allocator = token == null ? allocator.endCooldown(address) : allocator.endTokenHold(address, token);
    }

    private void leaseFixed(Random random, String context) {
        Address address = randomAddress(random);
        if (address == null) {
            return;
        }
        AddressEntry entry = model.entry(address);
        NodeName name = new NodeName("n" + random.nextInt(60));
        TokenId token = TokenId.of(random.nextInt(50));
        boolean available = entry.holder == null
                && (entry.owner != null
                        ? entry.owner.equals(name)
                        : entry.until == null
                                || !entry.until.isAfter(now)
                                || (entry.token != null && entry.token.equals(token)));
        assertEquals(available, allocator.checkAvailable(address, name, token, now) == null, context + ": " + address);
        if (!available) {
            return;
        }
        NodeId node = NodeId.of(random.nextLong());
        entry.holder = node;
        entry.until = null;
        entry.token = null;
        leased.add(address);
        allocator = allocator.lease(address, node);
    }

    private void checkInvariants(String context) {
        Set<Address> all = new HashSet<>(model.entries.keySet());
        all.addAll(allocator.leases().keySet());
        all.addAll(allocator.holds().keySet());
        all.addAll(allocator.reserved().keySet());
        for (Address address : all) {
            AddressEntry entry = model.entry(address);
            assertEquals(entry.holder, allocator.leases().get(address), context);
            assertEquals(entry.owner, allocator.reserved().get(address), context);
            AddressAllocator.AddressHold hold = allocator.holds().get(address);
            assertEquals(entry.until, hold == null ? null : hold.until(), context + ": " + address);
            assertEquals(
                    entry.isFree() && allocator.isAllocatable(address),
                    allocator.free().contains(address),
                    context + ": " + address);
            boolean queued = hold != null
                    && allocator.expiryQueue().containsKey(new AddressAllocator.HoldExpiry(hold.until(), address));
            assertEquals(hold != null && entry.owner == null, queued, context);
            assertTrue(entry.isFree() || allocator.isAllocatable(address), context + ": " + address);
        }
        allocator.reservationsByName().forEach((owner, address) -> {
            assertEquals(
                    owner.name(), Objects.requireNonNull(allocator.reserved().get(address)), context);
        });
        assertEquals(allocator.reserved().size(), allocator.reservationsByName().size(), context);
        assertEquals(
                allocator,
                AddressAllocator.restore(model.pools, allocator.leases(), allocator.holds(), allocator.reserved()),
                context + " " + now);
    }

    @Test
    void findsFreeAddressQuicklyAfterManyLeases() {
        TreePMap<Address, NodeId> leases = TreePMap.empty();
        Address next = Address.parse("10.0.0.1");
        for (int i = 0; i < 300_000; i++) {
            leases = leases.plus(next, NodeId.of(i));
            next = next.next();
        }
        allocator = AddressAllocator.restore(
                List.of(Prefix.parse("10.0.0.0/8")), leases, TreePMap.empty(), TreePMap.empty());
        Address expected = next;
        assertEquals(1, allocator.free().ranges().size());
        // Each call starts from the same state, as after a rejected command. A linear search takes 6 billion steps.
        assertTimeout(Duration.ofSeconds(30), () -> {
            for (int i = 0; i < 20_000; i++) {
                var allocation = allocator.allocate(true, NodeId.of(i), START).orElseThrow();
                assertEquals(expected, allocation.address());
            }
        });
    }

    @Test
    void prefersReleasedAddressesAboveReuseThreshold() {
        int threshold = ClusterLimits.ADDRESS_REUSE_THRESHOLD;
        allocator = AddressAllocator.of(List.of(Prefix.parse("fd00::/64")));
        for (int i = 0; i <= threshold; i++) {
            AddressAllocator.Allocation allocation =
                    allocator.allocate(false, NodeId.of(i), START).orElseThrow();
            allocator = allocation.allocator().release(allocation.address(), START.plusSeconds(i));
        }
        assertEquals(threshold + 1, allocator.holds().size());
        var reused = allocator.allocate(false, NodeId.of(1), START.plusSeconds(1));
        assertEquals(Address.parse("fd00::1"), reused.orElseThrow().address());
    }
}
