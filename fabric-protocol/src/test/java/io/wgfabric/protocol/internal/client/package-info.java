@NullMarked
package io.wgfabric.protocol.internal.client;

import org.jspecify.annotations.NullMarked;
