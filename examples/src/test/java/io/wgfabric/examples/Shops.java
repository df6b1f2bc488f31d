package io.wgfabric.examples;

import io.wgfabric.api.Address;
import io.wgfabric.core.codec.Json;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Shell;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** Runs a shop as several processes, and asks them as its staff do, with curl. */
final class Shops {
    private static final String KEY = "the key of the staff";

    /** The JDK's server looks up each client, and the lab has no name server. */
    private static final String WITHOUT_DNS = "-Djdk.net.hosts.file=/etc/hosts";

    private Shops() {}

    /** @param more gives more variables for the member at an address */
    static FabricCluster start(FabricCluster.Builder plan, Class<?> application, Function<Address, List<String>> more) {
        return plan.withEmbeddedApp(
                        "The shop is open.",
                        (self, all) -> Shell.args(
                                "env",
                                "SHOP_MEMBERS="
                                        + all.stream().map(Address::toString).collect(Collectors.joining(",")),
                                "SHOP_SECRET=" + "0123456789abcdef".repeat(2),
                                "SHOP_KEY=" + KEY,
                                more.apply(self.address()),
                                JvmCommands.forMainClass(
                                        Shell.args(JvmCommands.FAST_STARTUP, WITHOUT_DNS), application)))
                .start();
    }

    static Shell.Result ask(FabricNode member, String key, String method, String path) {
        return member.machine()
                .run(
                        "curl",
                        "-ksS",
                        "--fail-with-body",
                        "--noproxy",
                        "*",
                        "-X",
                        method,
                        "-H",
                        BoxShop.KEY_HEADER + ": " + key,
                        "https://" + member.apiAddress() + "/customers/" + path);
    }

    /** Asks until it is decided, as a client does that gets 503 during an election. */
    static String sell(FabricNode member, String customer, String order, int boxes) {
        return Await.value(
                member + " sells",
                () -> Optional.of(ask(member, KEY, "POST", customer + "/orders/" + order + "/" + boxes))
                        .filter(Shell.Result::ok)
                        .map(Shell.Result::out));
    }

    static JsonNode boxes(FabricNode member, String customer) {
        return Json.mapper()
                .readTree(ask(member, KEY, "GET", customer + "/boxes").out());
    }
}
