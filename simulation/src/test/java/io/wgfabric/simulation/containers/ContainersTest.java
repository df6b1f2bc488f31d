package io.wgfabric.simulation.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Tests of the container library that need no engine. */
final class ContainersTest {

    @Test
    void onlyWhatAnEndedProcessOfThisHostLeftIsAbandoned() {
        String own = Engine.labels("c").getOrDefault(Engine.OWNER_LABEL, "");
        String[] parts = own.split("/", -1);
        assertFalse(Engine.isAbandoned(own));
        assertTrue(Engine.isAbandoned(parts[0] + "/" + parts[1] + "/1"), "the process id is used again");
        assertFalse(Engine.isAbandoned("elsewhere/" + parts[1] + "/1"));
        assertFalse(Engine.isAbandoned("not ours"));
    }

    @Test
    void aPrivilegeIsReadAsItIsWritten() {
        for (Privilege each : Privilege.values()) {
            assertEquals(each, Privilege.parse(each.toString()));
        }
        assertThrows(IllegalArgumentException.class, () -> Privilege.parse("root"));
    }
}
