package io.wgfabric.test;

import io.wgfabric.api.Fabric;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

@Tag("slow")
final class RemoteContractTest extends FabricContractTest {
    private static final ServedManager MANAGER = new ServedManager();
    private static final Fabric FABRIC = MANAGER.remote();

    RemoteContractTest() {
        super(FABRIC, MANAGER.embedded());
    }

    @AfterAll
    static void stopManager() throws IOException {
        FABRIC.close();
        MANAGER.close();
    }

    @Override
    Fabric openAnother() {
        return MANAGER.remote();
    }
}
