package io.wgfabric.scale.bench;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Measures TCP throughput with iperf3. */
public final class Iperf {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private Iperf() {}

    public static double measureBitsPerSecond(NamespaceTestHost from, Address to, int seconds) {
        List<String> command = List.of("iperf3", "-J", "-c", to.toString(), "-t", Integer.toString(seconds));
        ExternalCommandRunner.Result result = from.run(TIMEOUT, Map.of(), command);
        if (!result.ok()) {
            throw new TestClusterException("iperf3 failed: " + result.reason() + result.out());
        }
        return Json.mapper()
                .readTree(result.out())
                .at("/end/sum_received/bits_per_second")
                .asDouble(0);
    }
}
