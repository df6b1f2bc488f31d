/** The cluster's DNS domain, records and upstream servers. */
@NullMarked
package io.wgfabric.manager.internal.dns;

import org.jspecify.annotations.NullMarked;
