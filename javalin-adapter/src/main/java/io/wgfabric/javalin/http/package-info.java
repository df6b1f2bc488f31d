/** Serves the handler of a manager with Javalin and its Jetty, and limits the connections of the standalone server. */
@NullMarked
package io.wgfabric.javalin.http;

import org.jspecify.annotations.NullMarked;
