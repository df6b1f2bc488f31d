/** The implementation of the Java API on the REST API. */
@NullMarked
package io.wgfabric.client.internal;

import org.jspecify.annotations.NullMarked;
