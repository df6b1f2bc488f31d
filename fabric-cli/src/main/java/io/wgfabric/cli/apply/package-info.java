/** The commands that export the cluster's configuration as a file, and apply such a file. */
@NullMarked
package io.wgfabric.cli.apply;

import org.jspecify.annotations.NullMarked;
