/** Example applications that embed a manager. */
@NullMarked
package io.wgfabric.examples;

import org.jspecify.annotations.NullMarked;
