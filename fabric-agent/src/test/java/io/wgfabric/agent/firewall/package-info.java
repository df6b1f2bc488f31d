@NullMarked
package io.wgfabric.agent.firewall;

import org.jspecify.annotations.NullMarked;
