/** Test utilities for applications that embed the library: a fake clock and fake peers. */
@NullMarked
package io.wgfabric.test;

import org.jspecify.annotations.NullMarked;
