/** Access to the operating system: subprocesses and UDP ports. */
@NullMarked
package io.wgfabric.agent.internal.system;

import org.jspecify.annotations.NullMarked;
