/** End-to-end tests with other network software on the same host. */
@NullMarked
package io.wgfabric.scale.coexistence;

import org.jspecify.annotations.NullMarked;
