/** The audit log, and the change events that are derived from it. */
@NullMarked
package io.wgfabric.api.audit;

import org.jspecify.annotations.NullMarked;
