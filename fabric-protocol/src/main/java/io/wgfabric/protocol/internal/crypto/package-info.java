/** Join tokens, certificates, signatures and the encryption of cluster secrets. */
@NullMarked
package io.wgfabric.protocol.internal.crypto;

import org.jspecify.annotations.NullMarked;
