@NullMarked
package io.wgfabric.agent.internal.firewall;

import org.jspecify.annotations.NullMarked;
