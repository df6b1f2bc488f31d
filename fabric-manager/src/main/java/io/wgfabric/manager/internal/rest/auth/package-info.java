/** Authentication of nodes, operators and OpenID Connect users, and browser sessions. */
@NullMarked
package io.wgfabric.manager.internal.rest.auth;

import org.jspecify.annotations.NullMarked;
