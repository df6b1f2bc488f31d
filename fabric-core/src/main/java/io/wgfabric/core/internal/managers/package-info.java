/** The set of managers: votes, recovery and feature levels. */
@NullMarked
package io.wgfabric.core.internal.managers;

import org.jspecify.annotations.NullMarked;
