/** Architecture tests that span all modules. */
@NullMarked
package io.wgfabric.lab;

import org.jspecify.annotations.NullMarked;
