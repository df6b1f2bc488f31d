/** Rate limiting by source address, for managers and agents. */
@NullMarked
package io.wgfabric.protocol.internal.ratelimit;

import org.jspecify.annotations.NullMarked;
