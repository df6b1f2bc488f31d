/** The client of an identity provider, for managers and for commands (OpenID Connect Core 1.0). */
@NullMarked
package io.wgfabric.manager.oidc;

import org.jspecify.annotations.NullMarked;
