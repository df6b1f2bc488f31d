/** The OpenID Connect client of the managers (OpenID Connect Core 1.0). */
@NullMarked
package io.wgfabric.manager.oidc;

import org.jspecify.annotations.NullMarked;
