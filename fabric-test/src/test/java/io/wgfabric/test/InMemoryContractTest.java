package io.wgfabric.test;

import io.wgfabric.api.Fabric;
import org.junit.jupiter.api.AutoClose;

final class InMemoryContractTest extends FabricContractTest {
    @AutoClose
    private static final Fabric FABRIC = InMemoryFabric.builder().pools(POOL).startAs("shop");

    InMemoryContractTest() {
        super(FABRIC, FABRIC);
    }

    @Override
    Fabric openAnother() {
        return InMemoryFabric.start();
    }
}
