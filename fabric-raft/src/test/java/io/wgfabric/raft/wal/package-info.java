@NullMarked
package io.wgfabric.raft.wal;

import org.jspecify.annotations.NullMarked;
