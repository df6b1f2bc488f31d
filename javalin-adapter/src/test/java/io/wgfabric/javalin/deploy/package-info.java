/** Tests for the deployment files in {@code deploy}. */
@NullMarked
package io.wgfabric.javalin.deploy;

import org.jspecify.annotations.NullMarked;
