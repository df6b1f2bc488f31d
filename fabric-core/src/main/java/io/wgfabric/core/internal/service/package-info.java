/** The embedding API: join tokens, node admission and verification of exported audit logs. */
@NullMarked
package io.wgfabric.core.internal.service;

import org.jspecify.annotations.NullMarked;
