/** Acceptance and scale tests that run nodes in containers. */
@NullMarked
package io.wgfabric.scale.containers;

import org.jspecify.annotations.NullMarked;
