package io.wgfabric.manager.internal.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.state.FabricStateView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Base class for tests that start real managers in a temporary directory. It stops them after each test. */
public abstract class ClusterTestBase {
    @TempDir
    protected Path root;

    protected TestCluster cluster;

    @BeforeEach
    protected void createCluster() {
        cluster = new TestCluster(root);
    }

    @AfterEach
    @Timeout(120)
    protected void stopCluster() {
        cluster.close();
    }

    protected static FabricStateView view(ManagerServer server) {
        return server.fabric().view();
    }

    protected static int featureLevel(ManagerServer server) {
        return view(server).cluster().orElseThrow().featureLevel();
    }

    protected static String api(ManagerServer server) {
        return Objects.requireNonNull(server.self().services()).api();
    }

    /** Asserts that the action throws an exception whose message contains the text, and returns the message. */
    protected static String assertFailure(Class<? extends Exception> type, String text, Executable action) {
        String message = String.valueOf(assertThrows(type, action).getMessage());
        assertTrue(message.contains(text), message);
        return message;
    }

    protected static String assertOneLineFailure(Class<? extends Exception> type, String text, Executable action) {
        String message = assertFailure(type, text, action);
        assertEquals(1, message.lines().count(), message);
        return message;
    }

    public interface IoSupplier<T> {
        T get() throws IOException;
    }

    protected static <T> Supplier<T> unchecked(IoSupplier<T> supplier) {
        return () -> {
            try {
                return supplier.get();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }
}
