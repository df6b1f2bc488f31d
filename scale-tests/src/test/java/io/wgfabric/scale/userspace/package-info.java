/** End-to-end tests of userspace peers. */
@NullMarked
package io.wgfabric.scale.userspace;

import org.jspecify.annotations.NullMarked;
