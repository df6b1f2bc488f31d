/** Users, operator credentials, single sign-on and workload identities. */
@NullMarked
package io.wgfabric.client.internal.identity;

import org.jspecify.annotations.NullMarked;
