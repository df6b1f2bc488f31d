/** The limits, message codes and formats behind the public value types. */
@NullMarked
package io.wgfabric.api.internal;

import org.jspecify.annotations.NullMarked;
