package io.wgfabric.jgroups;

import io.wgfabric.core.log.contract.ReplicatedLogContractTest;
import io.wgfabric.core.log.contract.ReplicatedLogTestCluster;
import java.nio.file.Path;

final class JGroupsReplicatedLogContractTest extends ReplicatedLogContractTest {
    @Override
    protected ReplicatedLogTestCluster newCluster(Path directory) throws Exception {
        return new TestCluster(directory);
    }
}
