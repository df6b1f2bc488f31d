/** The immutable replicated state, its tables, and the envelope in which a command reaches it. */
@NullMarked
package io.wgfabric.core.internal.state.model;

import org.jspecify.annotations.NullMarked;
