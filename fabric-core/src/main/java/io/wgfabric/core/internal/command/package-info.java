/** The commands that change the replicated state, and their outcomes. */
@NullMarked
package io.wgfabric.core.internal.command;

import org.jspecify.annotations.NullMarked;
