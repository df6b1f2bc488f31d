/** The toolkit for REST resources: routes, exchanges, callers and problem responses (RFC 9457). */
@NullMarked
package io.wgfabric.manager.internal.rest.routing;

import org.jspecify.annotations.NullMarked;
