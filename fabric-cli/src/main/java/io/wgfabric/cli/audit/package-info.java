/** The audit log, and the change events that are derived from it. */
@NullMarked
package io.wgfabric.cli.audit;

import org.jspecify.annotations.NullMarked;
