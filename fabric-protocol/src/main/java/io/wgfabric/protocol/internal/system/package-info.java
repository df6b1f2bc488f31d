/** Clocks, ports and addresses of the local host. */
@NullMarked
package io.wgfabric.protocol.internal.system;

import org.jspecify.annotations.NullMarked;
