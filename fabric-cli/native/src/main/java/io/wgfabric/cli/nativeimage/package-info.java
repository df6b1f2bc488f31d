/** The entry point of the native executable, which contains the agent and the CLI. */
@NullMarked
package io.wgfabric.cli.nativeimage;

import org.jspecify.annotations.NullMarked;
