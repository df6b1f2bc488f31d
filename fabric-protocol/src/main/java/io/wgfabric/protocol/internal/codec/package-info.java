/** The JSON format of API messages and value types. */
@NullMarked
package io.wgfabric.protocol.internal.codec;

import org.jspecify.annotations.NullMarked;
