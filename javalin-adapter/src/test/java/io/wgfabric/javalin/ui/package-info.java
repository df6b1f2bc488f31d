/** Browser tests of the web UI against real managers. */
@NullMarked
package io.wgfabric.javalin.ui;

import org.jspecify.annotations.NullMarked;
