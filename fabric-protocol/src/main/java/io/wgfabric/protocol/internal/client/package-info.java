/** The HTTP clients for the managers' API and for the netmap update stream. */
@NullMarked
package io.wgfabric.protocol.internal.client;

import org.jspecify.annotations.NullMarked;
