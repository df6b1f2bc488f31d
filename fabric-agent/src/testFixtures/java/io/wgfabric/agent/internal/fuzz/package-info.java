/** Support for the coverage-guided fuzz tests of the agent, the manager and the userspace peer. */
@NullMarked
package io.wgfabric.agent.internal.fuzz;

import org.jspecify.annotations.NullMarked;
