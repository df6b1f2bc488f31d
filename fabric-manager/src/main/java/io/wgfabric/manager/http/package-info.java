/** The REST interface as any HTTP server can serve it, and the adapters for the JDK's server and for Servlet containers. */
@NullMarked
package io.wgfabric.manager.http;

import org.jspecify.annotations.NullMarked;
