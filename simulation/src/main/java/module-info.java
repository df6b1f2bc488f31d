/** Runs clusters in containers for tests. Start with {@link io.wgfabric.simulation.FabricCluster}. */
open module io.wgfabric.simulation {
    requires transitive io.wgfabric.api;
    requires transitive tools.jackson.databind;
    requires io.wgfabric.protocol;
    requires com.github.dockerjava.api;
    requires com.sun.jna;
    requires java.logging;
    requires java.net.http;
    requires org.opentest4j;
    requires testcontainers;

    exports io.wgfabric.simulation;
}
