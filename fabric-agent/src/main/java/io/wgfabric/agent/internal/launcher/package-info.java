/** The service through which a manager runs its agent. */
@NullMarked
package io.wgfabric.agent.internal.launcher;

import org.jspecify.annotations.NullMarked;
