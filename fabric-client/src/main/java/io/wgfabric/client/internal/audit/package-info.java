/** The audit log, and the change events that are derived from it. */
@NullMarked
package io.wgfabric.client.internal.audit;

import org.jspecify.annotations.NullMarked;
