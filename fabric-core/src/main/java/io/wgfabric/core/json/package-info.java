/** JSON serialization of commands, outcomes, snapshots and API messages. */
@NullMarked
package io.wgfabric.core.json;

import org.jspecify.annotations.NullMarked;
