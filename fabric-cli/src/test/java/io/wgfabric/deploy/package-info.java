/** Tests for the deployment files in {@code deploy}. */
@NullMarked
package io.wgfabric.deploy;

import org.jspecify.annotations.NullMarked;
