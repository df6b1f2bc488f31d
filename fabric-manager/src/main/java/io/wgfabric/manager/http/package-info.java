/** Server-independent HTTP types for the REST API, with adapters for the JDK's HTTP server and Servlet containers. */
@NullMarked
package io.wgfabric.manager.http;

import org.jspecify.annotations.NullMarked;
