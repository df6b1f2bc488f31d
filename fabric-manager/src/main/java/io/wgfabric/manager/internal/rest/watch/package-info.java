/** The streams on which agents receive netmap updates. */
@NullMarked
package io.wgfabric.manager.internal.rest.watch;

import org.jspecify.annotations.NullMarked;
