/** JSON serialization of commands, outcomes, snapshots and API messages. */
@NullMarked
package io.wgfabric.core.internal.codec;

import org.jspecify.annotations.NullMarked;
