package io.wgfabric.scale.containers;

import org.junit.jupiter.api.Tag;

/** Runs the scale test on {@code fabric server}. The results are written to {@code target/scale}. */
@Tag("scale")
final class ClusterScaleTest extends AbstractClusterScaleTest {
    ClusterScaleTest() {
        super("scale", ContainerClusterAcceptanceTest.clusterBuilder(0));
    }
}
