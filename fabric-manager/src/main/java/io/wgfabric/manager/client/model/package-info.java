/** The JSON messages exchanged by managers, agents and the CLI. */
@NullMarked
package io.wgfabric.manager.client.model;

import org.jspecify.annotations.NullMarked;
