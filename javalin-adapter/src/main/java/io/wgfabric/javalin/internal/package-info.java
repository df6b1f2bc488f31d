/** Serves a manager's API with Javalin and Jetty, and enforces the standalone server's connection limits. */
@NullMarked
package io.wgfabric.javalin.internal;

import org.jspecify.annotations.NullMarked;
