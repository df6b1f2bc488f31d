package io.wgfabric.manager.client.model;

import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.DnsRecord;

/**
 * A record in the cluster's DNS domain.
 *
 * @param name the record's name, without the domain
 * @param type the record type, which follows from the target
 * @param target an IP address, a node name, {@code PRIORITY WEIGHT PORT HOST}, or double-quoted strings
 * @param node true for a node's own name, and false for a custom record
 */
public record DnsNameInfo(
        DnsName name, @TextOf(DnsRecord.Type.class) String type, String target, boolean node) {}
