/** Mutation testing: deliberate bugs that show that a test is able to fail. */
@NullMarked
package io.wgfabric.core.internal.mutation;

import org.jspecify.annotations.NullMarked;
