/** The cluster's DNS domain, records and upstream servers. */
@NullMarked
package io.wgfabric.client.internal.dns;

import org.jspecify.annotations.NullMarked;
