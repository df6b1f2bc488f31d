package io.wgfabric.examples;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** Runs an example application as several processes and calls its HTTP API with curl. */
record ExampleApplicationDriver(Class<?> application) {
    private static final String STAFF_KEY = "test staff key";

    /** Starts a cluster of the application. Managers on loopback addresses cannot have tunnels. */
    ClusterDriver start(ClusterDriver.Builder plan, boolean tunnels) {
        JavaCommandLineBuilder.ensureCdsArchive();
        String prefix = isSpring() ? "FABRIC_MANAGER_" : "SHOP_";
        return plan.withEmbeddedApp(
                        "Shop is ready.",
                        (self, members) -> ExternalCommandRunner.args(
                                "env",
                                prefix + "MEMBERS="
                                        + members.stream()
                                                .map(Address::toString)
                                                .collect(Collectors.joining(",")),
                                tunnels ? List.of() : List.of(prefix + "SELF=" + self.address()),
                                prefix + "SECRET=" + "0123456789abcdef".repeat(2),
                                "SHOP_KEY=" + STAFF_KEY,
                                frameworkEnvironment(self.address(), tunnels),
                                JavaCommandLineBuilder.forMainClass(JavaCommandLineBuilder.FAST_STARTUP, application)))
                .start();
    }

    private List<String> frameworkEnvironment(Address self, boolean tunnels) {
        if (!isSpring()) {
            return tunnels ? List.of() : List.of("SHOP_WITHOUT_TUNNEL=1");
        }
        return List.of(
                "SERVER_ADDRESS=" + self,
                "FABRIC_MANAGER_DATA_DIRECTORY=${FABRIC_DATA}",
                "FABRIC_MANAGER_TUNNEL=" + tunnels);
    }

    private boolean isSpring() {
        return application == SpringBootExample.class;
    }

    ExternalCommandRunner.Result request(NodeDriver member, String key, String method, String path) {
        String header = CustomerProvisioningService.KEY_HEADER + ": " + key;
        String server = isSpring() ? "http://" + member.address() + ":8080" : "https://" + member.apiAddress();
        String url = server + "/customers/" + path;
        return member.machine()
                .run("curl", "-ksS", "--fail-with-body", "--noproxy", "*", "-X", method, "-H", header, url);
    }

    /** Submits a purchase to the example shop. Retries, as a real client must during a Raft election. */
    String sell(NodeDriver member, String customer, String order, int boxes) {
        return Await.value(
                member + " accepts the order",
                () -> Optional.of(request(member, STAFF_KEY, "POST", customer + "/orders/" + order + "/" + boxes))
                        .filter(ExternalCommandRunner.Result::ok)
                        .map(ExternalCommandRunner.Result::out));
    }

    JsonNode boxes(NodeDriver member, String customer) {
        return Json.mapper()
                .readTree(request(member, STAFF_KEY, "GET", customer + "/boxes").out());
    }
}
