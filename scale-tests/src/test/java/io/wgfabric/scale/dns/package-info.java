/** End-to-end tests of name resolution. */
@NullMarked
package io.wgfabric.scale.dns;

import org.jspecify.annotations.NullMarked;
