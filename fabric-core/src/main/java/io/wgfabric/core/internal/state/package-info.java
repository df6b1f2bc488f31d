/**
 * The replicated state, and the toolkit with which a feature defines and handles its commands. Everything here is
 * deterministic: it uses no clocks, randomness, I/O or threads. This package depends on no feature.
 */
@NullMarked
package io.wgfabric.core.internal.state;

import org.jspecify.annotations.NullMarked;
