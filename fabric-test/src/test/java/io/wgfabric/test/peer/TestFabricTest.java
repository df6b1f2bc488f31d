package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.test.TestFabric;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.UnknownHostException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

@Tag("peer")
@Timeout(120)
final class TestFabricTest {
    @Test
    void changesAreInEffectOnReturn() throws IOException {
        try (TestFabric fabric = TestFabric.start()) {
            FabricPeer db = fabric.addPeer("db-1", "db");
            FabricPeer web = fabric.addPeer("web-1", "web");
            assertEquals(web.addresses(), db.resolve("web-1"));
            Connection forbidden = Connection.between(db, web);

            String policy = "rules: [{from: ['tag:web'], to: ['tag:db']}]";
            fabric.setPolicy(policy);
            assertThrows(SocketException.class, forbidden::assertWorks);
            String denial = assertThrows(NoRouteToHostException.class, () -> db.connect("web-1", 80))
                    .toString();
            assertTrue(denial.contains("denied by the access policy"), denial);
            // This changes no peer's configuration.
            fabric.setPolicy(policy);
            Connection.assertConnects(web, db);

            fabric.apply(manager -> manager.nodes().quarantine(web.id().text(), "test"));
            assertThrows(UnknownHostException.class, () -> db.resolve("web-1"));
            fabric.apply(manager -> manager.nodes().release(web.id().text()));
            Connection.assertConnects(web, db);
        }
        assertEquals(List.of(), ProcessHandle.current().children().toList());
    }

    @Test
    void namesAMissingDependency() throws Exception {
        URL[] classPath = Stream.of(TestFabric.class, Actor.class, JsonNode.class, JacksonException.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (var loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
            Class<?> isolated = loader.loadClass(TestFabric.class.getName());
            var start = MethodHandles.publicLookup().findStatic(isolated, "start", MethodType.methodType(isolated));
            assertEquals(
                    "this test cluster needs io.wgfabric:fabric-manager; add it as a test dependency",
                    assertThrows(IllegalStateException.class, start::invokeWithArguments)
                            .getMessage());
        }
    }
}
