/** Callers' identities, operators, join tokens, authorization and the public state of the cluster's keys. */
@NullMarked
package io.wgfabric.api.security;

import org.jspecify.annotations.NullMarked;
