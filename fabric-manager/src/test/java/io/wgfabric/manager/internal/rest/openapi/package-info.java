/** Generates the OpenAPI document from the route table and the Javadoc of the request and response types. */
@NullMarked
package io.wgfabric.manager.internal.rest.openapi;

import org.jspecify.annotations.NullMarked;
