/** Public API for embedding a manager in an application. */
@NullMarked
package io.wgfabric.manager;

import org.jspecify.annotations.NullMarked;
