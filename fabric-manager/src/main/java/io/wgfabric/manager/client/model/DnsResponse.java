package io.wgfabric.manager.client.model;

import io.wgfabric.api.net.DnsUpstream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's DNS domain, records and upstream servers.
 *
 * @param domain the suffix of every name, such as {@code fabric.internal}
 * @param names the records of the active nodes, followed by the custom records
 * @param upstreams the private domains whose queries are forwarded to other servers
 * @param stale true if no quorum confirmed the read; otherwise absent
 */
public record DnsResponse(
        String domain,
        List<DnsNameInfo> names,
        List<DnsUpstream> upstreams,
        @Nullable Boolean stale) {}
