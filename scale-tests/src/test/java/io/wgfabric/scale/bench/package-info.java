/** Tests of the benchmark tooling. */
@NullMarked
package io.wgfabric.scale.bench;

import org.jspecify.annotations.NullMarked;
