@NullMarked
package io.wgfabric.protocol.internal.system;

import org.jspecify.annotations.NullMarked;
