/** Makes an application a peer. Start with {@link io.wgfabric.peer.FabricPeer}. */
open module io.wgfabric.peer {
    requires transitive io.wgfabric.api;
    requires io.wgfabric.agent;
    requires io.wgfabric.protocol;
    requires io.netty.buffer;
    requires io.netty.codec;
    requires io.netty.codec.http;
    requires io.netty.codec.socks;
    requires io.netty.common;
    requires io.netty.transport;
    requires static org.apache.tomcat.embed.core;
    // For @RecordBuilder, and for @Generated in the code that it generates.
    requires static io.soabase.recordbuilder.core;
    requires static java.compiler;

    exports io.wgfabric.peer;
    exports io.wgfabric.peer.tomcat;
    exports io.wgfabric.peer.internal.netstack to
            io.wgfabric.test;
}
