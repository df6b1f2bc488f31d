/** Rate limiting by source address, for managers and agents. */
@NullMarked
package io.wgfabric.core.ratelimit;

import org.jspecify.annotations.NullMarked;
