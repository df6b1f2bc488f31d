/** Users, operator credentials, single sign-on and workload identities. */
@NullMarked
package io.wgfabric.cli.identity;

import org.jspecify.annotations.NullMarked;
