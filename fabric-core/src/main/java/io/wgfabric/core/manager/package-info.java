/** The duties of a manager: its keys, the configurations that it signs, and what the leading one does unasked. */
@NullMarked
package io.wgfabric.core.manager;

import org.jspecify.annotations.NullMarked;
