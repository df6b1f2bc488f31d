/** The host's own settings and state, which survive a restart and which no netmap can override. */
@NullMarked
package io.wgfabric.agent.internal.settings;

import org.jspecify.annotations.NullMarked;
