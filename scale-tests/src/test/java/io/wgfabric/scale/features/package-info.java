/** One short end-to-end test of each network feature. */
@NullMarked
package io.wgfabric.scale.features;

import org.jspecify.annotations.NullMarked;
