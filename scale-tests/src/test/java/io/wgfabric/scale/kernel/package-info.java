/** Tests that require a kernel with WireGuard support. */
@NullMarked
package io.wgfabric.scale.kernel;

import org.jspecify.annotations.NullMarked;
