/** Tests for the backup file format. */
@NullMarked
package io.wgfabric.core.internal.backup;

import org.jspecify.annotations.NullMarked;
