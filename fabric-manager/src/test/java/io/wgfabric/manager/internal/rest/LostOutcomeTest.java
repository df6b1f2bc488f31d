package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.client.internal.RestFabric;
import io.wgfabric.client.internal.rest.HttpTransport;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the Java API retries a change that was committed, but not confirmed. */
class LostOutcomeTest extends ManagerTestBase {
    @ParameterizedTest(name = "embedded: {0}")
    @ValueSource(booleans = {true, false})
    void retryNeitherRepeatsTheChangeNorDeniesIt(boolean embedded) throws Exception {
        manager.join("web");
        try (var client = new ControlPlaneClient(
                        TlsContexts.context(manager.trust()),
                        List.of("127.0.0.1:" + manager.port()),
                        manager.operator.reveal());
                Fabric fabric = embedded
                        ? InProcessTransport.open("test", () -> manager.service, () -> {})
                        : RestFabric.forApplication(new HttpTransport(() -> client))) {
            int tokens = fabric.tokens().list().size();
            manager.log.loseNextOutcome();
            fabric.tokens().issue();
            assertEquals(tokens + 1, fabric.tokens().list().size());

            // The retry no longer finds the old name.
            manager.log.loseNextOutcome();
            FabricException failure =
                    assertThrows(FabricException.class, () -> fabric.nodes().rename("web", "www"));
            assertEquals(ProblemType.OUTCOME_UNKNOWN, failure.type());
            assertEquals("www", fabric.nodes().get("www").name().text());
        }
    }
}
