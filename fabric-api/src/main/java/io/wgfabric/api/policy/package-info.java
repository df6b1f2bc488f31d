/** The access policy: ACL rules and the selectors that they match. */
@NullMarked
package io.wgfabric.api.policy;

import org.jspecify.annotations.NullMarked;
