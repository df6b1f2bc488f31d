/** Generates the executable's reflection metadata during the build. None of this code is in the executable. */
@NullMarked
package io.wgfabric.cli.nativeimage.metadata;

import org.jspecify.annotations.NullMarked;
