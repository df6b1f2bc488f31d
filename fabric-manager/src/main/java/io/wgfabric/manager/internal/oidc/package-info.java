/** The OpenID Connect client of the managers (OpenID Connect Core 1.0). */
@NullMarked
package io.wgfabric.manager.internal.oidc;

import org.jspecify.annotations.NullMarked;
