/** The set of managers: votes, succession, recovery and feature levels. */
@NullMarked
package io.wgfabric.manager.internal.managers;

import org.jspecify.annotations.NullMarked;
