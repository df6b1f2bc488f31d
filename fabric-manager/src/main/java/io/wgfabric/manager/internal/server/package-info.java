/** The manager lifecycle: data directory, startup, replicated log and background tasks. */
@NullMarked
package io.wgfabric.manager.internal.server;

import org.jspecify.annotations.NullMarked;
