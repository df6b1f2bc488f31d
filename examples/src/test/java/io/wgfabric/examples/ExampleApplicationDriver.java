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
import java.util.function.Function;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** Runs an example application as several processes and calls its HTTP API with curl. */
final class ExampleApplicationDriver {
    private static final String STAFF_KEY = "test staff key";

    private ExampleApplicationDriver() {}

    /** Starts a cluster of the example shop application, with extra environment variables for each host. */
    static ClusterDriver start(
            ClusterDriver.Builder plan, Class<?> application, Function<Address, List<String>> extraEnvironment) {
        return plan.withEmbeddedApp("Shop is ready.", (self, members) -> {
                    String addresses = members.stream().map(Address::toString).collect(Collectors.joining(","));
                    return ExternalCommandRunner.args(
                            "env",
                            "SHOP_MEMBERS=" + addresses,
                            "SHOP_SECRET=" + "0123456789abcdef".repeat(2),
                            "SHOP_KEY=" + STAFF_KEY,
                            extraEnvironment.apply(self.address()),
                            JavaCommandLineBuilder.forMainClass(JavaCommandLineBuilder.FAST_STARTUP, application));
                })
                .start();
    }

    static ExternalCommandRunner.Result request(NodeDriver member, String key, String method, String path) {
        String header = CustomerProvisioningService.KEY_HEADER + ": " + key;
        String url = "https://" + member.apiAddress() + "/customers/" + path;
        return member.machine()
                .run("curl", "-ksS", "--fail-with-body", "--noproxy", "*", "-X", method, "-H", header, url);
    }

    /** Submits a purchase to the example shop. Retries, as a real client must during a Raft election. */
    static String sell(NodeDriver member, String customer, String order, int boxes) {
        return Await.value(
                member + " accepts the order",
                () -> Optional.of(request(member, STAFF_KEY, "POST", customer + "/orders/" + order + "/" + boxes))
                        .filter(ExternalCommandRunner.Result::ok)
                        .map(ExternalCommandRunner.Result::out));
    }

    static JsonNode boxes(NodeDriver member, String customer) {
        return Json.mapper()
                .readTree(request(member, STAFF_KEY, "GET", customer + "/boxes").out());
    }
}
