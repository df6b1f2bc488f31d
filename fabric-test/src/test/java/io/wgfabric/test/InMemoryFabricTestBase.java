package io.wgfabric.test;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.core.internal.keys.KeyCommands.ActivateSigningKey;
import org.junit.jupiter.api.AfterEach;

/** Gives each test its own in-memory cluster with a fake clock. Its manager has the first address of the pool. */
abstract class InMemoryFabricTestBase extends FabricTestBase {
    final TestClock clock;

    /** The instance that {@link #fabric} wraps. */
    final Fabric local;

    InMemoryFabricTestBase() {
        this(new TestClock());
    }

    private InMemoryFabricTestBase(TestClock clock) {
        this(InMemoryFabric.builder().pools(POOL).clock(clock).startAs("shop"), clock);
    }

    private InMemoryFabricTestBase(Fabric fabric, TestClock clock) {
        super(fabric, fabric);
        this.clock = clock;
        local = fabric;
    }

    @AfterEach
    final void closeFabric() {
        fabric.close();
    }

    /** Replaces the first generation of a signing key with the second, which is not yet the only trusted one. */
    final void rotate(SigningKeyType key) {
        fabric.keys().rotate(key.text());
        submit(new ActivateSigningKey(key, 2));
    }
}
