/** Callers' identities and roles, and the hook that authorizes their changes. */
@NullMarked
package io.wgfabric.api.security;

import org.jspecify.annotations.NullMarked;
