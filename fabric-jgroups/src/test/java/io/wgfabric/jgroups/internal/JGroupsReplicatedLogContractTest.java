package io.wgfabric.jgroups.internal;

import io.wgfabric.core.internal.log.contract.ReplicatedLogContractTest;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster;
import java.nio.file.Path;

final class JGroupsReplicatedLogContractTest extends ReplicatedLogContractTest {
    @Override
    protected ReplicatedLogTestCluster newCluster(Path directory) throws Exception {
        return new TestCluster(directory);
    }
}
