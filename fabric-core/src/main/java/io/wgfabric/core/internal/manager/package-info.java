/** Manager services: key management, netmap publishing and the leader's control loop. */
@NullMarked
package io.wgfabric.core.internal.manager;

import org.jspecify.annotations.NullMarked;
