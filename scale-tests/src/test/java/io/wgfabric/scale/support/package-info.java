/** Fixtures for the end-to-end tests in network namespaces. */
@NullMarked
package io.wgfabric.scale.support;

import org.jspecify.annotations.NullMarked;
