open module shop {
    requires io.wgfabric.javalin;
    requires io.wgfabric.peer;
    requires io.wgfabric.test;
}
