package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class ManagerAddressListTest {
    private final ManagerAddressList managers = new ManagerAddressList(List.of("m1:7443", "m2:7443", "m3:7443"));

    @Test
    void demotingAnotherManagerKeepsPreferredFirst() {
        managers.prefer("m2:7443");

        managers.demote("m1:7443");

        assertEquals(List.of("m2:7443", "m3:7443", "m1:7443"), managers.inOrder());
    }

    @Test
    void fallbackIsObsoleteOnceUnderlayResponds() {
        String overlay = "10.120.0.1:7443";
        managers.setOverlay(List.of(overlay));
        managers.prefer(overlay);
        assertFalse(managers.isObsoleteFallback(overlay));

        managers.prefer("m2:7443");
        assertTrue(managers.isObsoleteFallback(overlay));

        managers.setUnderlay(List.of(overlay));
        assertFalse(managers.isObsoleteFallback(overlay), "a configured address is not a fallback");
    }

    @Test
    void demotedOverlayAddressIsTriedLast() {
        List<String> overlay = List.of("10.120.0.1:7443", "10.120.0.2:7443");
        managers.setOverlay(overlay);
        managers.prefer("10.120.0.1:7443");

        managers.demote("10.120.0.1:7443");
        managers.setOverlay(overlay);

        assertEquals(
                List.of("m1:7443", "m2:7443", "m3:7443", "10.120.0.2:7443", "10.120.0.1:7443"), managers.inOrder());
    }
}
