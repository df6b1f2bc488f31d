/** Fuzz tests for all parsers of untrusted input. */
@NullMarked
package io.wgfabric.core.internal.fuzz;

import org.jspecify.annotations.NullMarked;
