/** The records of the replicated state, from which netmaps and responses are built. */
@NullMarked
package io.wgfabric.api.internal.state;

import org.jspecify.annotations.NullMarked;
