/** Searches the audit log. */
@NullMarked
package io.wgfabric.manager.rest.audit;

import org.jspecify.annotations.NullMarked;
