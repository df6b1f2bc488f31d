/** The state machine and the services on top of it. This module has no public API. */
open module io.wgfabric.core {
    requires transitive io.wgfabric.api;
    requires tools.jackson.databind;
    requires io.wgfabric.protocol;
    requires org.bouncycastle.provider;
    requires org.pcollections;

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
    exports io.wgfabric.core.internal.ipam to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.keys to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.leader to
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.log to
            io.wgfabric.jgroups,
            io.wgfabric.manager;
    exports io.wgfabric.core.internal.machine to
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
            io.wgfabric.manager,
            io.wgfabric.test;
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
    exports io.wgfabric.core.internal.tokens to
            io.wgfabric.manager;
}
