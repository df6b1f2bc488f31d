/** The files that managers and agents share: a node's directory, its identity, and atomic writes. */
@NullMarked
package io.wgfabric.protocol.internal.storage;

import org.jspecify.annotations.NullMarked;
