/** The value types, events and exceptions that the other modules share. */
open module io.wgfabric.api {
    // Needed at run time too, because the REST API derives the required fields from @Nullable.
    requires transitive org.jspecify;

    exports io.wgfabric.api;
    exports io.wgfabric.api.common;
    exports io.wgfabric.api.net;
    exports io.wgfabric.api.node;
    exports io.wgfabric.api.policy;
    exports io.wgfabric.api.security;
    exports io.wgfabric.api.internal to
            io.wgfabric.agent,
            io.wgfabric.core,
            io.wgfabric.manager,
            io.wgfabric.protocol;
    exports io.wgfabric.api.internal.net to
            io.wgfabric.agent,
            io.wgfabric.core,
            io.wgfabric.manager,
            io.wgfabric.protocol;
    exports io.wgfabric.api.internal.schema to
            io.wgfabric.manager;
    exports io.wgfabric.api.internal.state to
            io.wgfabric.agent,
            io.wgfabric.core,
            io.wgfabric.manager,
            io.wgfabric.protocol,
            io.wgfabric.test;
}
