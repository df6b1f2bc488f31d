/** Browser tests of the web UI against real managers. */
@NullMarked
package io.wgfabric.webui;

import org.jspecify.annotations.NullMarked;
