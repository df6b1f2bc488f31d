/** Test machines backed by Docker containers that run the production images. */
@NullMarked
package io.wgfabric.simulation.containers;

import org.jspecify.annotations.NullMarked;
