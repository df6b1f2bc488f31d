/** The versions, intervals and stored names on which agents and managers agree. */
@NullMarked
package io.wgfabric.protocol.internal;

import org.jspecify.annotations.NullMarked;
