/** Tests for the backup file format. */
@NullMarked
package io.wgfabric.core.backup;

import org.jspecify.annotations.NullMarked;
