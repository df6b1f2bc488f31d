/** The identity of a Raft member, and the generations by which the voters change. */
@NullMarked
package io.wgfabric.jgroups.membership;

import org.jspecify.annotations.NullMarked;
