/** Test machines backed by Docker containers that run the production images. */
@NullMarked
package io.wgfabric.simulation.internal.containers;

import org.jspecify.annotations.NullMarked;
