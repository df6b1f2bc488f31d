/** The rotation of WireGuard keys, signing keys and the sealing key. */
@NullMarked
package io.wgfabric.api.keys;

import org.jspecify.annotations.NullMarked;
