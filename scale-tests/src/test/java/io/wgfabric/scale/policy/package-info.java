/** End-to-end tests of the access policy. */
@NullMarked
package io.wgfabric.scale.policy;

import org.jspecify.annotations.NullMarked;
