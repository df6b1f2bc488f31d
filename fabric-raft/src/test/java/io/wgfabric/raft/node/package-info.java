@NullMarked
package io.wgfabric.raft.node;

import org.jspecify.annotations.NullMarked;
