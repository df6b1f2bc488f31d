package io.wgfabric.jgroups;

import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.TokenIssuer.IssuedToken;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EmbeddedFabricOnJGroupsTest {
    private static IssuedToken issue(EmbeddedFabric fabric, String request) throws Exception {
        return get(fabric.tokens()
                .issue(
                        Actor.application("test"),
                        new RequestId(request),
                        CreateTokenRequest.builder().build()));
    }

    @Test
    void threeMembersBootstrapOneClusterAndSurviveTheLeader(@TempDir Path directory) throws Exception {
        var cluster = new TcpCluster(directory);
        Map<JGroupsReplicatedLog, EmbeddedFabric> members = new ConcurrentHashMap<>();
        List<Callable<Boolean>> starts = new ArrayList<>();
        for (String id : MEMBER_IDS) {
            JGroupsReplicatedLog log = cluster.newLog(id);
            starts.add(() -> members.put(log, open(log)) == null);
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Boolean> started : threads.invokeAll(starts)) {
                started.get();
            }
            awaitUntil(
                    () -> members.keySet().stream().anyMatch(log -> log.status().isLeader()));
            JGroupsReplicatedLog leader = members.keySet().stream()
                    .max(Comparator.comparing(log -> log.status().isLeader()))
                    .orElseThrow();
            EmbeddedFabric first = Objects.requireNonNull(members.remove(leader));
            IssuedToken token = issue(first, "before");

            first.close();

            for (EmbeddedFabric survivor : members.values()) {
                assertEquals(token.text(), issue(survivor, "before").text());
                issue(survivor, "after");
                assertEquals(2, get(survivor.fabric().freshView()).tokens().size());
            }
        } finally {
            members.values().forEach(EmbeddedFabric::close);
            threads.shutdownNow();
        }
    }

    private static EmbeddedFabric open(JGroupsReplicatedLog log) {
        return EmbeddedFabric.open(
                log, List.of(Prefix.parse("10.9.0.0/24")), Bytes.of(new byte[32]), InstantSource.system());
    }
}
