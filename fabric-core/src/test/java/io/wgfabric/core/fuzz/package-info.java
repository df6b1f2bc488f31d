/** Fuzz tests for all parsers of untrusted input. */
@NullMarked
package io.wgfabric.core.fuzz;

import org.jspecify.annotations.NullMarked;
