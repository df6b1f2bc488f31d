/** The machines of the test bed: what a test does with one, whether it is a process, a network namespace or a container. */
@NullMarked
package io.wgfabric.simulation.machine;

import org.jspecify.annotations.NullMarked;
