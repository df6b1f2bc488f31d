/**
 * The Raft-replicated log and its JGroups integration. {@link io.wgfabric.jgroups.JGroupsLog} is the only entry point.
 */
@NullMarked
package io.wgfabric.jgroups;

import org.jspecify.annotations.NullMarked;
