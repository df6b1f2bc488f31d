/** Load and denial-of-service tests that run real managers against many simulated agents. */
@NullMarked
package io.wgfabric.scale.agents;

import org.jspecify.annotations.NullMarked;
