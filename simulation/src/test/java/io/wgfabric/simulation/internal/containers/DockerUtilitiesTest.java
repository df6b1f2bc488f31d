package io.wgfabric.simulation.internal.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.ContainerPrivilege;
import org.junit.jupiter.api.Test;

/** Tests the parts of the container support that do not require Docker. */
final class DockerUtilitiesTest {

    @Test
    void resourceIsAbandonedOnlyIfLocalOwnerHasExited() {
        String owner = DockerEngine.labels("c").getOrDefault(DockerEngine.OWNER_LABEL, "");
        String[] parts = owner.split("/", -1);
        assertFalse(DockerEngine.isAbandoned(owner));
        assertTrue(
                DockerEngine.isAbandoned(parts[0] + "/" + parts[1] + "/1"), "a reused PID must not count as the owner");
        assertFalse(DockerEngine.isAbandoned("elsewhere/" + parts[1] + "/1"));
        assertFalse(DockerEngine.isAbandoned("malformed label"));
    }

    @Test
    void privilegeRoundTripsThroughString() {
        for (ContainerPrivilege privilege : ContainerPrivilege.values()) {
            assertEquals(privilege, ContainerPrivilege.parse(privilege.toString()));
        }
        assertThrows(IllegalArgumentException.class, () -> ContainerPrivilege.parse("root"));
    }
}
