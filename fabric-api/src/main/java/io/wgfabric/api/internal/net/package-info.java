/** Tunnel reports and well-known address ranges. */
@NullMarked
package io.wgfabric.api.internal.net;

import org.jspecify.annotations.NullMarked;
