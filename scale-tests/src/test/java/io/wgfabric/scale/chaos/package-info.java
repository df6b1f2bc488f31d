/** Jepsen-style tests that inject faults into real managers and check the client histories for consistency. */
@NullMarked
package io.wgfabric.scale.chaos;

import org.jspecify.annotations.NullMarked;
