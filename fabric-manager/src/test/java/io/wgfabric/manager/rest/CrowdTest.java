package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CrowdTest {
    private static final int LIMIT = 4;

    private final Crowd<String> strangers = new Crowd<>(LIMIT, LIMIT, true);
    private final Crowd<String> members = new Crowd<>(LIMIT, 3, false);

    @Test
    void whoHasMostLosesHisOldest() {
        for (String guest : new String[] {"a1", "a2", "b1", "a3"}) {
            assertNull(members.enter(guest.substring(0, 1), guest));
        }
        assertEquals("a1", members.enter("b", "b2"));
        assertEquals("a2", members.enter("c", "c1"));
        assertEquals(LIMIT, members.size());
    }

    @Test
    void nobodyHasMoreThanHisShareEvenWhereThereIsRoom() {
        for (String guest : new String[] {"a1", "a2", "a3"}) {
            assertNull(members.enter("a", guest));
        }
        assertEquals("a1", members.enter("a", "a4"));
        assertEquals(3, members.size());
    }

    @Test
    void membersThatHaveOneEachStay_andStrangersGiveWayToNewerOnes() {
        for (String guest : new String[] {"a", "b", "c", "d"}) {
            assertTrue(members.hasRoom(guest));
            assertNull(members.enter(guest, guest));
            assertNull(strangers.enter(guest, guest));
        }
        assertFalse(members.hasRoom("e"));
        assertEquals("e", members.enter("e", "e"));
        assertTrue(strangers.hasRoom("e"));
        assertEquals("a", strangers.enter("e", "e"));
        assertEquals(LIMIT, members.size());
        assertEquals(LIMIT, strangers.size());
    }

    @Test
    void whoLeftTakesNoPlace_howeverOftenItLeaves() {
        members.enter("a", "a1");
        members.leave("a", "a1");
        members.leave("a", "a1");
        members.leave("b", "b1");
        assertEquals(0, members.size());
    }
}
