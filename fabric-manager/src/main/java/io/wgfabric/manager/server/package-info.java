/** The life of a manager: its data folder, its start, its replicated log and its unattended duties. */
@NullMarked
package io.wgfabric.manager.server;

import org.jspecify.annotations.NullMarked;
