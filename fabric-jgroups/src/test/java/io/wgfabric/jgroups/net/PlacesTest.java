package io.wgfabric.jgroups.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class PlacesTest {
    private static final InetSocketAddress ONE = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    private static final InetSocketAddress TWO = new InetSocketAddress(InetAddress.getLoopbackAddress(), 2);

    private final AtomicReference<List<InetSocketAddress>> members = new AtomicReference<>(List.of());
    private final Places places = new Places(members::get);

    private List<InetSocketAddress> addresses() {
        return places.all().stream().map(place -> place.address).toList();
    }

    @Test
    void namesAreLookedUp_andThoseWithoutAddressAreLeftOut() {
        members.set(List.of(
                InetSocketAddress.createUnresolved("localhost", 2),
                InetSocketAddress.createUnresolved("no-such-host.invalid", 3),
                ONE));
        places.lookUp();
        assertEquals(List.of(TWO, ONE), addresses());
    }

    @Test
    void whatIsKnownOfAPlace_staysUntilTheListChanges() {
        members.set(List.of(ONE));
        places.lookUp();
        Places.Place one = places.all().get(0);
        one.reached("a");
        places.lookUp();
        assertSame(one, places.all().get(0));
        assertEquals("a", one.member);
        members.set(List.of(TWO, ONE));
        places.lookUp();
        assertSame(one, places.all().get(1));
        assertEquals("a", one.member);
        places.told("b", ONE);
        assertNull(one.member, "the address has changed hands");
    }

    @Test
    void whatAnotherMemberSays_isTriedForAWhile() {
        places.lookUp();
        places.told("b", ONE);
        places.told("b", TWO);
        assertEquals(List.of(TWO), addresses());
        Places.Place two = places.all().get(0);
        for (int i = 0; i <= 600; i++) {
            two.failed(i);
        }
        places.all();
        assertEquals(List.of(), addresses());
        places.told("b", TWO);
        assertNotSame(two, places.all().get(0));
    }

    @Test
    void attemptsBecomeRarer_andComeAtLeastEachSecond() {
        Places.Place place = new Places.Place(ONE);
        place.failed(0);
        assertEquals(200, place.due);
        place.failed(0);
        assertEquals(400, place.due);
        for (int i = 0; i < 5; i++) {
            place.failed(0);
        }
        assertEquals(1000, place.due);
    }

    @Test
    void beforeTheFirstLookup_nothingHoldsForAllPlaces() {
        members.set(List.of(ONE));
        assertFalse(places.areAll(place -> true));
        places.lookUp();
        assertTrue(places.areAll(place -> true));
    }
}
