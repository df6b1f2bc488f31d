/** Architecture tests that span all modules. */
@NullMarked
package io.wgfabric.simulation;

import org.jspecify.annotations.NullMarked;
