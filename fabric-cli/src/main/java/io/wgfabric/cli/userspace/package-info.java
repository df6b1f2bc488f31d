/** Runs a userspace peer from the command line, and lets other commands query it. */
@NullMarked
package io.wgfabric.cli.userspace;

import org.jspecify.annotations.NullMarked;
