/** The rotation of WireGuard keys, signing keys and the sealing key. */
@NullMarked
package io.wgfabric.client.internal.keys;

import org.jspecify.annotations.NullMarked;
