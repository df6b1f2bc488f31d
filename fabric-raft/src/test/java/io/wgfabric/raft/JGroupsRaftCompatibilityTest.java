package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.RaftMemberStatus;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that this project's Raft works with the jgroups-raft {@code RaftHandle} API. Uses a typical counter state
 * machine.
 */
class JGroupsRaftCompatibilityTest {

    /**
     * A state machine that stores counters by name. A name as a command increments and returns that counter, {@code !}
     * throws, and {@code ?} returns null.
     */
    private static final class CounterStateMachine implements StateMachine {
        private final TreeMap<String, Integer> values = new TreeMap<>();
        private int restoreCount;

        @Override
        public synchronized byte @Nullable [] apply(byte[] data, int offset, int length, boolean serializeResponse) {
            String name = new String(data, offset, length, UTF_8);
            if (name.equals("!")) {
                throw new IllegalArgumentException("no such counter");
            }
            if (name.equals("?")) {
                return null;
            }
            int value = values.merge(name, 1, Integer::sum);
            return ByteBuffer.allocate(4).putInt(value).array();
        }

        @Override
        public synchronized void readContentFrom(DataInput in) throws IOException {
            restoreCount++;
            values.clear();
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                values.put(in.readUTF(), in.readInt());
            }
        }

        @Override
        public synchronized void writeContentTo(DataOutput out) throws IOException {
            out.writeInt(values.size());
            for (var entry : values.entrySet()) {
                out.writeUTF(entry.getKey());
                out.writeInt(entry.getValue());
            }
        }

        synchronized int value(String name) {
            return values.getOrDefault(name, 0);
        }

        synchronized int restoreCount() {
            return restoreCount;
        }
    }

    private record TestMember(RaftReplicatedLog log, CounterStateMachine counters, RaftHandle handle) {
        int increment(String name) throws Exception {
            byte[] bytes = name.getBytes(UTF_8);
            return ByteBuffer.wrap(handle.set(bytes, 0, bytes.length, 10, TimeUnit.SECONDS))
                    .getInt();
        }
    }

    private final LoopbackRaftClusterConfig members = LoopbackRaftClusterConfig.allocate("handle");
    private final List<RaftReplicatedLog> openLogs = new ArrayList<>();

    private TestMember prepare(Path directory, String id) {
        RaftReplicatedLog log = members.newLog(id, directory);
        openLogs.add(log);
        CounterStateMachine counters = new CounterStateMachine();
        return new TestMember(log, counters, new RaftHandle(log.channel(), counters));
    }

    private TestMember start(Path directory, String id) {
        TestMember member = prepare(directory, id);
        member.log().start();
        return member;
    }

    @AfterEach
    void tearDown() {
        openLogs.forEach(RaftReplicatedLog::close);
    }

    @Test
    void handleWorksAcrossMembershipChangesSnapshotsAndRestarts(@TempDir Path directory) throws Exception {
        TestMember a = prepare(directory, "a");
        List<Role> roles = new CopyOnWriteArrayList<>();
        a.handle().addRoleListener(roles::add);
        a.log().start();
        awaitUntil(a.handle()::isLeader);
        awaitUntil(() -> roles.contains(Role.Leader));
        assertEquals("a", a.handle().raftId());
        for (int i = 1; i <= 20; i++) {
            assertEquals(i, a.increment("hits"));
        }
        a.handle().snapshot();
        assertTrue(a.handle().logSize() > 0);
        TestMember b = start(directory, "b");
        a.handle().addServer("b").get(10, TimeUnit.SECONDS);
        TestMember c = start(directory, "c");
        b.handle().addServer("c").get(10, TimeUnit.SECONDS);
        assertFalse(c.handle().isLeader());
        assertEquals(21, c.increment("hits"), "a follower must accept writes too");
        assertEquals(21, c.counters().value("hits"));
        byte[] nullCommand = "?".getBytes(UTF_8);
        assertNull(b.handle().setAsync(nullCommand, 0, nullCommand.length).get(10, TimeUnit.SECONDS));
        byte[] result = b.handle().setAsync("xhitsx".getBytes(UTF_8), 1, 4).get(10, TimeUnit.SECONDS);
        assertArrayEquals(ByteBuffer.allocate(4).putInt(22).array(), result);
        await().atMost(RaftTestCluster.VIEW_TIMEOUT)
                .until(() -> a.log().channel().getAddress().equals(c.handle().leader()));

        c.log().close();
        for (int i = 0; i < 3000; i++) {
            var unused = a.handle().setAsync("hits".getBytes(UTF_8), 0, 4);
        }
        assertEquals(3023, a.increment("hits"));
        a.handle().snapshot();
        TestMember restarted = start(directory, "c");
        awaitUntil(() -> restarted.counters().value("hits") == 3023);
        assertEquals(3024, restarted.increment("hits"));
        assertEquals(1, restarted.counters().restoreCount(), "the restarted member must restore exactly one snapshot");
        assertEquals(3024, restarted.counters().value("hits"));
    }

    @Test
    void stateMachineExceptionHaltsMember(@TempDir Path directory) {
        TestMember a = start(directory, "a");
        awaitUntil(a.handle()::isLeader);
        assertThrows(ExecutionException.class, () -> a.increment("!"));
        awaitUntil(() -> a.log().status().role() == RaftMemberStatus.Role.HALTED);
        assertThrows(ExecutionException.class, () -> a.increment("hits"));
        assertEquals(0, a.counters().value("hits"));
    }

    @Test
    void stateMachineMustBeSetBeforeStart(@TempDir Path directory) {
        TestMember a = start(directory, "a");
        assertThrows(IllegalStateException.class, () -> new RaftHandle(a.log().channel(), new CounterStateMachine()));
        assertSame(a.counters(), a.handle().stateMachine());
        RaftReplicatedLog withoutStateMachine = members.newLog("b", directory);
        openLogs.add(withoutStateMachine);
        assertThrows(NullPointerException.class, () -> withoutStateMachine.start());
    }
}
