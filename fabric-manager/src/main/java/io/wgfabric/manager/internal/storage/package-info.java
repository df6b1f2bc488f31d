/** A manager's data directory, settings and key files. */
@NullMarked
package io.wgfabric.manager.internal.storage;

import org.jspecify.annotations.NullMarked;
