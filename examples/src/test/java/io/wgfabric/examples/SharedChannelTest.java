package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.manager.EmbeddedManager.Phase;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests embedded managers on the JGroups channels of an Infinispan cluster. */
@Tag("extended")
@Timeout(600)
class SharedChannelTest {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(10);
    private static final Logger ROOT_LOGGER = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

    @TempDir
    Path directory;

    private final List<InfinispanNode> nodes = new ArrayList<>();

    /** The nodes that are in the Infinispan cluster. The first is its coordinator. */
    private final List<InfinispanNode> members = new ArrayList<>();

    /** The nodes whose manager is running. */
    private final List<InfinispanNode> managers = new ArrayList<>();

    private final WarningRecorder recorder = new WarningRecorder();
    private List<String> managerAddresses = List.of();
    private int writes;

    /** Records the warnings and errors of JGroups and Infinispan on all nodes. */
    private static final class WarningRecorder extends AppenderBase<ILoggingEvent> {
        /** JGroups logs these without a manager too: when both ends close a connection, and if there is no network. */
        private static final Pattern UNRELATED = Pattern.compile(
                "failed sending graceful close|failed handling message|unable to find an address other than");

        final List<String> warnings = new CopyOnWriteArrayList<>();

        @Override
        protected void append(ILoggingEvent event) {
            if (event.getLevel().isGreaterOrEqual(Level.WARN)
                    && event.getLoggerName().matches("org\\.(jgroups|infinispan)\\..*")
                    && !UNRELATED.matcher(event.getFormattedMessage()).find()) {
                warnings.add(event.getThreadName() + ": " + event.getFormattedMessage());
            }
        }
    }

    @BeforeEach
    void recordWarnings() {
        recorder.start();
        ROOT_LOGGER.addAppender(recorder);
    }

    @AfterEach
    void stopNodes() {
        ROOT_LOGGER.detachAppender(recorder);
        nodes.forEach(InfinispanNode::stopManager);
        nodes.forEach(InfinispanNode::close);
    }

    @Test
    void managersComeAndGoWithoutDisturbingInfinispan() throws Exception {
        InfinispanNode a = newNode("a");
        InfinispanNode b = newNode("b");
        InfinispanNode c = newNode("c");
        join(newNode("cache-1"), false);
        for (InfinispanNode node : List.of(a, b, c)) {
            join(node, true);
        }
        join(newNode("cache-2"), false);

        step("grow from one manager to three", 0, () -> {
            managerAddresses = List.of(a.managerAddress());
            startManager(a);
            write();
            managerAddresses = List.of(a.managerAddress(), b.managerAddress(), c.managerAddress());
            startManager(b);
            startManager(c);
        });
        InfinispanNode firstLeader = leader();
        step("stop the leader's manager", 0, () -> stopManager(firstLeader));
        step("start it on the connected channel", 0, () -> startManager(firstLeader));

        InfinispanNode secondLeader = leader();
        step("stop the leader's node", 1, () -> {
            stopManager(secondLeader);
            leave(secondLeader);
        });
        step("start the node", 1, () -> restart(secondLeader));

        InfinispanNode thirdLeader = leader();
        step("stop Infinispan under the leader", 1, () -> {
            managers.remove(thirdLeader);
            leave(thirdLeader);
            awaitStatus(thirdLeader, Phase.NO_LEADER, "the JChannel is closed; create a new channel");
        });
        thirdLeader.stopManager();
        step("start the node", 1, () -> restart(thirdLeader));

        InfinispanNode fourthLeader = leader();
        long viewId = viewId();
        fourthLeader.isolate();
        managers.remove(fourthLeader);
        reserveAddress();
        assertEquals(viewId, viewId(), "the election must not wait for JGroups to exclude the leader");
        fourthLeader.channel().close();
        leave(fourthLeader);
        write();
    }

    @Test
    void managerWaitsForItsChannelToConnect() throws Exception {
        InfinispanNode node = newNode("a");
        node.createChannel();

        node.startManager(List.of(node.managerAddress()));
        awaitStatus(node, Phase.STARTING, "the JChannel is not connected; connect it");
        node.startInfinispan();

        node.manager().awaitReady(START_TIMEOUT);
    }

    @Test
    void channelThatInfinispanHasConnectedOrClosedIsRejected() throws Exception {
        InfinispanNode node = newNode("a");
        join(node, false);
        assertRejected(node, "already connected; pass it to the manager first");

        leave(node);
        assertRejected(node, "closed; create a new channel");
    }

    @Test
    void managerInAnotherJGroupsClusterSaysWhatToCheck() throws Exception {
        InfinispanNode a = newNode("a");
        InfinispanNode b = newNode("b");
        join(a, true);
        managerAddresses = List.of(a.managerAddress());
        startManager(a);

        b.createChannel();
        b.startManager(List.of(a.managerAddress(), b.managerAddress()));
        b.channel().connect("other");

        awaitStatus(b, Phase.STARTING, "are connected to the same JGroups cluster");
    }

    private static void assertRejected(InfinispanNode node, String text) {
        var failure =
                assertThrows(IllegalArgumentException.class, () -> node.managerBuilder(List.of(node.managerAddress())));
        assertTrue(String.valueOf(failure.getMessage()).contains(text), failure.getMessage());
    }

    private static void awaitStatus(InfinispanNode node, Phase phase, String text) {
        Await.until(phase + ": " + text, () -> {
            var status = node.manager().status();
            return status.phase() == phase && status.detail().contains(text);
        });
    }

    private InfinispanNode newNode(String name) throws IOException {
        var node = new InfinispanNode(name, "127.77.3." + (nodes.size() + 1), directory);
        nodes.add(node);
        return node;
    }

    private interface Action {
        void run() throws Exception;
    }

    /** Runs an action, and checks that both clusters work and that Infinispan noticed only the expected views. */
    private void step(String description, int viewChanges, Action action) throws Exception {
        long viewId = viewId();
        action.run();
        write();
        for (InfinispanNode member : members) {
            assertEquals(
                    viewId + viewChanges, member.channel().getView().getViewId().getId(), description);
        }
        assertEquals(List.of(), recorder.warnings, description);
    }

    private long viewId() {
        return members.get(0).channel().getView().getViewId().getId();
    }

    private void join(InfinispanNode node, boolean hostsManager) throws Exception {
        node.createChannel();
        if (hostsManager) {
            node.managerBuilder(List.of(node.managerAddress()));
        }
        node.startInfinispan();
        members.add(node);
        awaitRebalance();
    }

    private void restart(InfinispanNode node) throws Exception {
        join(node, true);
        startManager(node);
    }

    private void leave(InfinispanNode node) {
        members.remove(node);
        node.stopInfinispan();
        awaitRebalance();
    }

    private void awaitRebalance() {
        for (InfinispanNode member : members) {
            var distribution = member.cache().getAdvancedCache().getDistributionManager();
            Await.until(
                    member.name() + " has all members",
                    () -> member.channel().getView().size() == members.size()
                            && distribution
                                            .getCacheTopology()
                                            .getActualMembers()
                                            .size()
                                    == members.size()
                            && distribution.getCacheTopology().getPendingCH() == null);
        }
    }

    private void startManager(InfinispanNode node) {
        node.startManager(managerAddresses);
        node.manager().awaitReady(START_TIMEOUT);
        managers.add(node);
        for (InfinispanNode manager : managers) {
            Await.until(
                    manager.name() + " is connected to all voters",
                    () -> manager.raftStatus().voters().size() == managers.size()
                            && manager.raftStatus().connected().size() == managers.size());
        }
    }

    private void stopManager(InfinispanNode node) {
        managers.remove(node);
        node.stopManager();
    }

    private InfinispanNode leader() {
        return Await.value(
                "a leader",
                () -> managers.stream()
                        .filter(node -> node.raftStatus().role() == RaftRole.LEADER)
                        .findFirst());
    }

    /** Writes to the cache on every node, and to the fabric. */
    private void write() {
        for (InfinispanNode writer : members) {
            writer.cache().put(writer.name(), writes);
            members.forEach(reader -> assertEquals(writes, reader.cache().get(writer.name())));
        }
        reserveAddress();
    }

    /** Submits a command through every manager, and checks that each of them has all commands so far. */
    private void reserveAddress() {
        for (InfinispanNode writer : managers) {
            String name = "box-" + ++writes;
            String address = "10.120.1." + writes;
            retry(() ->
                    writer.manager().as("test").withIdempotencyKey(name).ipam().reserve(name, address));
        }
        for (InfinispanNode reader : managers) {
            assertEquals(
                    writes,
                    retry(() -> reader.manager().as("test").ipam().addresses()).stream()
                            .filter(address -> address.reservedFor() != null)
                            .count());
        }
    }

    /** Repeats a request that timed out, as an application would. */
    private static <T> T retry(Supplier<T> request) {
        return Await.value("a response", () -> {
            try {
                return Optional.of(request.get());
            } catch (FabricException e) {
                if (!e.isRejection()) {
                    return Optional.empty();
                }
                throw e;
            }
        });
    }
}
