package io.wgfabric.raft;

import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.wgfabric.api.Command;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.core.replica.FabricStateReplica;
import io.wgfabric.core.replica.ReplicaDivergedException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a diverged leader leaves the Raft cluster and that the other members take over. */
@Tag("integration")
class DivergedMemberTest {

    @Test
    void leaderThatAppliesADifferentCommandHalts(@TempDir Path directory) throws Exception {
        LoopbackRaftClusterConfig members = LoopbackRaftClusterConfig.allocate("diverged");
        InstantSource clock = InstantSource.system();
        try (FabricStateReplica a = FabricStateReplica.open(corrupting(members.newLog("a", directory)), clock);
                FabricStateReplica b = FabricStateReplica.open(members.newLog("b", directory), clock);
                FabricStateReplica c = FabricStateReplica.open(members.newLog("c", directory), clock)) {
            get(a.log().addVoter("b", TIMEOUT));
            get(a.log().addVoter("c", TIMEOUT));

            submit(b, "original");

            awaitUntil(() -> a.log().status().role() == RaftMemberStatus.Role.HALTED);
            assertInstanceOf(ReplicaDivergedException.class, a.haltCause());
            awaitUntil(() -> b.log().status().isLeader() || c.log().status().isLeader());
            submit(c, "later");
            assertEquals(c.view().digest(), get(b.freshView()).digest());
        }
    }

    private static void submit(FabricStateReplica replica, String requestId) throws Exception {
        Command command = new Command.ReserveAddress(Address.parse("10.0.0.9"), new NodeName("node"));
        get(replica.submit(Actor.system("test"), new RequestId(requestId), command));
    }

    /** Returns a log that alters the command with the request ID "original" before applying it. */
    private static ReplicatedLog corrupting(ReplicatedLog log) {
        return intercept(
                ReplicatedLog.class,
                log,
                "start",
                arguments -> arguments[0] = intercept(
                        ReplicatedStateMachine.class,
                        (ReplicatedStateMachine) arguments[0],
                        "apply",
                        entry -> entry[1] = new String((byte[]) entry[1], UTF_8)
                                .replace("original", "altered")
                                .getBytes(UTF_8)));
    }

    private static <T> T intercept(Class<T> type, T target, String methodName, Consumer<Object[]> editArguments) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals(methodName)) {
                        editArguments.accept(arguments);
                    }
                    return method.invoke(target, arguments);
                }));
    }
}
