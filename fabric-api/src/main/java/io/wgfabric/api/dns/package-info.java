/** The cluster's DNS domain, records and upstream servers. */
@NullMarked
package io.wgfabric.api.dns;

import org.jspecify.annotations.NullMarked;
