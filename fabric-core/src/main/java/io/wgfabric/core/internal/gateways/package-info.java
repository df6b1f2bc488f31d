/** The gateways that serve devices, and the rules that commands of other features must keep for them. */
@NullMarked
package io.wgfabric.core.internal.gateways;

import org.jspecify.annotations.NullMarked;
