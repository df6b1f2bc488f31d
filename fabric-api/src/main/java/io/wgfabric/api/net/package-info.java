/** IP addresses, prefixes, endpoints, WireGuard public keys, address pools and DNS records. */
@NullMarked
package io.wgfabric.api.net;

import org.jspecify.annotations.NullMarked;
