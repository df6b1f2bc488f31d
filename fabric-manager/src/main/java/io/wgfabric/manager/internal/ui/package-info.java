/** Serves the files of the web UI. */
@NullMarked
package io.wgfabric.manager.internal.ui;

import org.jspecify.annotations.NullMarked;
