/** Fault-injection tests that run against real managers. */
@NullMarked
package io.wgfabric.scale.chaos;

import org.jspecify.annotations.NullMarked;
