/** Helps unit tests of applications that embed the library: a clock that they set, and peers without interfaces. */
@NullMarked
package io.wgfabric.test;

import org.jspecify.annotations.NullMarked;
