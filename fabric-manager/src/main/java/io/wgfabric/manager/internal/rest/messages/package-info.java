/** The requests and responses of operators' calls that are not part of the Java API. */
@NullMarked
package io.wgfabric.manager.internal.rest.messages;

import org.jspecify.annotations.NullMarked;
