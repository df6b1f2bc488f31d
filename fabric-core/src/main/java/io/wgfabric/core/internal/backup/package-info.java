/** Encrypted single-file backups of the cluster state. */
@NullMarked
package io.wgfabric.core.internal.backup;

import org.jspecify.annotations.NullMarked;
