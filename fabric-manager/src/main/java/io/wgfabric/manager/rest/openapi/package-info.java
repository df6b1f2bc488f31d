/** Generates the OpenAPI document from the route table. */
@NullMarked
package io.wgfabric.manager.rest.openapi;

import org.jspecify.annotations.NullMarked;
