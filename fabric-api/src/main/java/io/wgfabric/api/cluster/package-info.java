/** The cluster as a whole: its status, time and backups. */
@NullMarked
package io.wgfabric.api.cluster;

import org.jspecify.annotations.NullMarked;
