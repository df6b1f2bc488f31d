/** Runs a manager in an application, with {@link io.wgfabric.manager.EmbeddedManager}. */
open module io.wgfabric.manager {
    requires transitive io.wgfabric.client;
    requires io.wgfabric.core;
    requires transitive jdk.httpserver;
    requires transitive org.jgroups;
    requires io.wgfabric.jgroups;
    requires io.wgfabric.protocol;
    requires com.nimbusds.jose.jwt;
    requires io.nayuki.qrcodegen;
    requires io.netty.buffer;
    requires io.netty.common;
    requires io.prometheus.metrics.model;
    requires java.net.http;
    requires micrometer.core;
    requires micrometer.registry.prometheus;
    requires oauth2.oidc.sdk;
    requires org.jgroups.raft;
    requires org.snakeyaml.engine;
    requires static jakarta.servlet;
    // For Micrometer and json-smart, which are automatic modules and cannot require them.
    requires jdk.management;
    requires org.objectweb.asm;
    // For @RecordBuilder, and for @Generated in the code that it generates.
    requires static io.soabase.recordbuilder.core;
    requires static java.compiler;

    exports io.wgfabric.manager;
    exports io.wgfabric.manager.http;
    exports io.wgfabric.manager.internal.configs to
            io.wgfabric.javalin;
    exports io.wgfabric.manager.internal.context to
            io.wgfabric.javalin,
            io.wgfabric.test;
    exports io.wgfabric.manager.internal.rest to
            io.wgfabric.javalin,
            io.wgfabric.test;
    exports io.wgfabric.manager.internal.rest.routing to
            io.wgfabric.javalin;
    exports io.wgfabric.manager.internal.server to
            io.wgfabric.javalin,
            io.wgfabric.test;
    exports io.wgfabric.manager.internal.storage to
            io.wgfabric.javalin;

    uses io.wgfabric.manager.internal.server.ManagerListener;
}
