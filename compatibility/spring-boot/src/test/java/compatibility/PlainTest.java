package compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.peer.FabricPeer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** The starter recognizes a test by a property that each version of Spring Boot must set. */
@SpringBootTest
class PlainTest {
    @Test
    void startsWithoutAToken(@Autowired FabricPeer peer) {
        assertEquals("detached", peer.name().text());
    }
}
