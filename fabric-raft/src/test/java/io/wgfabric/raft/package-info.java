@NullMarked
package io.wgfabric.raft;

import org.jspecify.annotations.NullMarked;
