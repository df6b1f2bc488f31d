/** Serves an embedded manager with {@link io.wgfabric.javalin.http.FabricPlugin}. */
open module io.wgfabric.javalin {
    requires transitive io.wgfabric.manager;
    requires transitive io.javalin;
    requires io.wgfabric.protocol;
    requires org.eclipse.jetty.alpn.server;
    requires org.eclipse.jetty.http2.server;
    requires org.eclipse.jetty.server;

    exports io.wgfabric.javalin.http;

    provides io.wgfabric.manager.internal.server.ManagerListener with
            io.wgfabric.javalin.internal.JettyListener;
}
