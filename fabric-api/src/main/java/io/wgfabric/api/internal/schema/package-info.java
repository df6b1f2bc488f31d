/** Annotations for the generator of the OpenAPI document. */
@NullMarked
package io.wgfabric.api.internal.schema;

import org.jspecify.annotations.NullMarked;
