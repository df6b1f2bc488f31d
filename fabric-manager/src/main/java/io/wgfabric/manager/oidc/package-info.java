/** The OpenID Connect client used by managers and the CLI (OpenID Connect Core 1.0). */
@NullMarked
package io.wgfabric.manager.oidc;

import org.jspecify.annotations.NullMarked;
