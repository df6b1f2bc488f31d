/** The files that managers and agents share: a node's directory, its identity, and atomic writes. */
@NullMarked
package io.wgfabric.core.storage;

import org.jspecify.annotations.NullMarked;
