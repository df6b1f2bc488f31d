/**
 * Helpers for the tests of applications. To use {@link io.wgfabric.test.TestFabric}, also require the manager and peer
 * modules.
 */
open module io.wgfabric.test {
    requires transitive io.wgfabric.api;
    requires static io.wgfabric.core;
    requires io.wgfabric.protocol;
    requires static io.wgfabric.manager;
    requires static io.wgfabric.peer;

    exports io.wgfabric.test;
}
