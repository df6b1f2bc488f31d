@NullMarked
package io.wgfabric.raft.consensus;

import org.jspecify.annotations.NullMarked;
