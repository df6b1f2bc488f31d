@NullMarked
package io.wgfabric.agent.internal.dns;

import org.jspecify.annotations.NullMarked;
