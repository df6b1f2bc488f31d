/** Mutation testing: deliberate bugs that show that a test is able to fail. */
@NullMarked
package io.wgfabric.core.mutation;

import org.jspecify.annotations.NullMarked;
