/** The in-process API of a cluster. Start with {@link io.wgfabric.core.EmbeddedFabric}. */
open module io.wgfabric.core {
    requires transitive io.wgfabric.api;
    requires transitive tools.jackson.databind;
    requires io.wgfabric.protocol;
    requires org.bouncycastle.provider;
    requires org.pcollections;
    requires static com.fasterxml.jackson.databind;

    exports io.wgfabric.core;
    exports io.wgfabric.core.json;
    exports io.wgfabric.core.internal.audit to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.cluster to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.codec to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.command to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.configs to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.crypto to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.devices to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.dns to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.identity to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.keys to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.log to
            io.wgfabric.jgroups,
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.managers to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.mesh to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.nodes to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.policy to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.presence to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.replica to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.routes to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.service to
            io.wgfabric.manager,
            io.wgfabric.test;
    exports io.wgfabric.core.internal.services to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.state to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.tenants to
            io.wgfabric.manager;

    // Jackson2Module is not listed, because a module cannot provide a service of an optional dependency.
    provides tools.jackson.databind.JacksonModule with
            io.wgfabric.core.json.Jackson3Module;
}
