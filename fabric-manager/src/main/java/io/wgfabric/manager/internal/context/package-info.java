/** The long-lived services of a manager, which its REST resources share. */
@NullMarked
package io.wgfabric.manager.internal.context;

import org.jspecify.annotations.NullMarked;
