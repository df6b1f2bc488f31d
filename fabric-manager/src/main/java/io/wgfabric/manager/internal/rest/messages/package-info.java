/** The JSON messages exchanged by managers, agents and the CLI. */
@NullMarked
package io.wgfabric.manager.internal.rest.messages;

import org.jspecify.annotations.NullMarked;
