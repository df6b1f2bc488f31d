/** The REST requests behind the options of the Java API. */
@NullMarked
package io.wgfabric.api.internal.requests;

import org.jspecify.annotations.NullMarked;
