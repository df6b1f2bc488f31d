/** End-to-end tests of how nodes reach the managers. */
@NullMarked
package io.wgfabric.scale.underlay;

import org.jspecify.annotations.NullMarked;
