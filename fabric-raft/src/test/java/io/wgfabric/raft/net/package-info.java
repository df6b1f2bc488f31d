@NullMarked
package io.wgfabric.raft.net;

import org.jspecify.annotations.NullMarked;
