package io.wgfabric.client.internal.dns;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.dns.DnsApi;
import io.wgfabric.api.dns.DnsApi.DnsInfo;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.client.internal.dns.DnsMessages.AddDnsRecordRequest;
import io.wgfabric.client.internal.dns.DnsMessages.SetDomainRequest;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.stream.Stream;

/** Implements {@link DnsApi} with REST requests. */
public record RestDnsApi(RestClient client) implements DnsApi {
    @Override
    public DnsInfo get() {
        return client.get("/v1/dns", DnsInfo.class);
    }

    @Override
    public DnsInfo addRecord(String name, String target) {
        return client.call(
                "POST", "/v1/dns/records", new AddDnsRecordRequest(new DnsName(name), target, null), DnsInfo.class);
    }

    @Override
    public DnsInfo removeRecords(String name) {
        return client.call("DELETE", path("/v1/dns/records", name), null, DnsInfo.class);
    }

    @Override
    public DnsInfo setDomain(String domain) {
        return client.call("PUT", "/v1/dns/domain", new SetDomainRequest(domain), DnsInfo.class);
    }

    @Override
    public DnsInfo setUpstream(String domain, String... servers) {
        var upstream = new DnsUpstream(
                domain, Stream.of(servers).map(DnsUpstream::parseServer).toList());
        return client.call("PUT", "/v1/dns/upstreams", upstream, DnsInfo.class);
    }
}
