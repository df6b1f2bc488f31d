/**
 * The deterministic state machine and its command handlers. Everything on which managers must agree is decided here,
 * without clocks, randomness, I/O or threads.
 */
@NullMarked
package io.wgfabric.core.internal.state;

import org.jspecify.annotations.NullMarked;
