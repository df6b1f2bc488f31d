/**
 * The deterministic state machine, assembled from the commands of all features, and the other code that must know every
 * command. No feature depends on this package.
 */
@NullMarked
package io.wgfabric.core.internal.machine;

import org.jspecify.annotations.NullMarked;
