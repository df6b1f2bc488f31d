/** Runs an example application in place of the managers of a test cluster. */
@NullMarked
package io.wgfabric.scale.embedded;

import org.jspecify.annotations.NullMarked;
