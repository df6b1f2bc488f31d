/** The identity of a Raft member, and the generations by which the voters change. */
@NullMarked
package io.wgfabric.jgroups.internal.membership;

import org.jspecify.annotations.NullMarked;
