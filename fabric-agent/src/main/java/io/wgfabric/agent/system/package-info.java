/** Access to the operating system: subprocesses and UDP ports. */
@NullMarked
package io.wgfabric.agent.system;

import org.jspecify.annotations.NullMarked;
