/** Users, operator credentials, single sign-on and workload identities. */
@NullMarked
package io.wgfabric.api.identity;

import org.jspecify.annotations.NullMarked;
