/** Jackson modules that read and write the types of the API as the REST API does. */
@NullMarked
package io.wgfabric.client.json;

import org.jspecify.annotations.NullMarked;
