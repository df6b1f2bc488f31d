/** The frames and STUN messages that nodes exchange with a relay. */
@NullMarked
package io.wgfabric.protocol.internal.relay;

import org.jspecify.annotations.NullMarked;
