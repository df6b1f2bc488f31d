/** The files of a Raft member: its log, its term and its snapshot. */
@NullMarked
package io.wgfabric.jgroups.internal.storage;

import org.jspecify.annotations.NullMarked;
