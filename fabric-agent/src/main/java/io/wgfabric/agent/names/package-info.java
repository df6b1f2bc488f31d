/** The name server of an agent. It answers from the signed configuration, so it needs no manager. */
@NullMarked
package io.wgfabric.agent.names;

import org.jspecify.annotations.NullMarked;
