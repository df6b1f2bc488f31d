@NullMarked
package io.wgfabric.protocol.internal.netmap;

import org.jspecify.annotations.NullMarked;
