@NullMarked
package io.wgfabric.agent.dns;

import org.jspecify.annotations.NullMarked;
