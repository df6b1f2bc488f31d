/** Users, operator credentials, single sign-on and workload identities. */
@NullMarked
package io.wgfabric.manager.internal.identity;

import org.jspecify.annotations.NullMarked;
