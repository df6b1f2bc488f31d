/** The embedding API: join tokens, node admission and verification of exported audit logs. */
@NullMarked
package io.wgfabric.core;

import org.jspecify.annotations.NullMarked;
